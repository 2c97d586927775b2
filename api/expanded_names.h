// Limits on ExpressionAttributeNames with each use counted. Each use of a placeholder copies its name, so a short request could
// otherwise take gigabytes. Pure.
#pragma once

#include <cstdint>

#include "api/error.h"
#include "api/json.h"

namespace stator::api {

// Checks one action: a validated structure that may have names and expressions.
Result<void> check_expanded_names(const json::Value& action);

// Checks the actions of a batch or a transaction together.
class ExpandedNames {
 public:
  // Call it before the action's expressions are parsed.
  Result<void> add(const json::Value& action);

 private:
  uint64_t bytes_ = 0;
};

}  // namespace stator::api
