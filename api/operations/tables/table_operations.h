// The operations on tables and the account whose request types no other file needs. Pure.
#pragma once

#include "api/operations/shared/record_operation.h"
#include "api/operations/shared/static_answer.h"

namespace stator::api {

extern const RecordOperation kDeleteResourcePolicy;
extern const RecordOperation kDeleteTable;
extern const RecordOperation kDescribeTable;
extern const RecordOperation kDescribeTimeToLive;
extern const RecordOperation kGetResourcePolicy;
extern const RecordOperation kListTagsOfResource;
extern const RecordOperation kPutResourcePolicy;
extern const RecordOperation kTagResource;
extern const RecordOperation kUntagResource;
extern const StaticFunction kDescribeEndpoints;
extern const StaticFunction kDescribeLimits;

}  // namespace stator::api
