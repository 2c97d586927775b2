// What the operations on bulk puts need to be allowed (request_demands.h). Pure.
#pragma once

#include <string_view>

#include "api/access/demand.h"
#include "api/access/rule.h"

namespace stator::access {

extern const Resources kOnBulkOperation;
extern const Resources kOnNewBulkPut;  // any bulk operation, and what is listed below

// These are checked again for as long as the bulk put runs. `reads_items`: its reports show the items that conditions failed on.
Demands putting_in_bulk(std::string_view table, bool reads_items);
Demand reading_object(std::string_view bucket, std::string_view key);
Demand writing_object(std::string_view bucket, std::string_view key);

}  // namespace stator::access
