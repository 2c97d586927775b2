// Items as JSON without type names, for tools that know nothing of DynamoDB. Sets become arrays, and binary values base64. Pure.
#pragma once

#include "api/json.h"
#include "model/attribute_value.h"

namespace stator::cli {

// Numbers keep all their digits.
void write_plain_json(const model::Item& item, api::json::Writer& out);

}  // namespace stator::cli
