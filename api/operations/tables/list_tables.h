// ListTables: table names in order, a page at a time. Evaluated by any fresh replica of group 0. Source:
// API_ListTables. Pure.
#pragma once

#include "api/operations/shared/record_operation.h"

namespace stator::api {

struct ListTablesRequest : Request {
  std::string after;  // ExclusiveStartTableName; empty: from the first
  uint32_t limit = 0;
};

extern const RecordOperation kListTables;

}  // namespace stator::api
