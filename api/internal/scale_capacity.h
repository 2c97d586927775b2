// ScaleCapacity: whoever scales tables (actors/metadata/auto_scaler.h) has group 0 change one provisioned capacity. It is an
// UpdateTable, with its rules, that is written down as an activity of the scalable target in the same step. Not an operation of
// the API. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "api/clocked_request.h"
#include "api/operations/shared/record_operation.h"
#include "api/typed_call.h"

namespace stator::api {

struct ScalingStep {
  std::string target;       // the name of its document
  uint64_t units = 0;       // what it is to have
  std::string cause;        // for DescribeScalingActivities
  std::string action = {};  // instead of all that: a scheduled action, by which the target gets its bounds
};
TypedCall scale_capacity_call(ScalingStep step);
extern const RecordOperation kScaleCapacity;

struct ScaleRequest : ClockedRequest {
  ScalingStep step;
};

}  // namespace stator::api
