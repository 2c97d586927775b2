// An upper estimate of the work of evaluating a condition. It grows with the product of the condition's length and the size of
// the items, so writes and pages limit it. Pure.
#pragma once

#include <cstdint>

#include "api/expressions/condition.h"

namespace stator::expressions {

// In bytes compared. It lets each of an expression's 300 operators read the whole of the largest item.
inline constexpr uint64_t kConditionWorkMax = uint64_t{128} << 20U;

struct ConditionCost {
  uint64_t comparisons = 0;
  uint64_t passes = 0;        // the comparisons and functions that may read a whole item
  uint64_t literal_work = 0;  // of those that read the request's own values, whatever the item has

  // The work of evaluating the condition on `items` items that have `bytes` together.
  uint64_t work(uint64_t items, uint64_t bytes) const;
};

ConditionCost condition_cost(const Condition& condition);

}  // namespace stator::expressions
