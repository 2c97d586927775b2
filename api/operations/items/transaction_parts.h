// The actions of a transaction on one partition, evaluated together: each sees the items as they are before, and all are done or
// none. Pure.
#pragma once

#include <vector>

#include "api/answer.h"
#include "api/operation.h"

namespace stator::api {

struct EvaluatedParts {
  BatchAnswer answer;               // of each part what it would answer, or why it cannot be done
  std::vector<ItemChange> changes;  // of those that change their item, in the order of the parts; empty where `refused`
  std::vector<size_t> changed_by;   // the part of each change
  bool refused = false;
  bool too_large = false;  // the changes would fit no log entry and were not kept; the caller must refuse the parts
};

// Requires writes on different items of `table`. `refusals`: why parts are refused without being evaluated; empty, or one for
// each.
EvaluatedParts evaluate_parts(const model::Table& table, const ItemView& items, const std::vector<RequestPtr>& parts,
                              model::Stamp stamp, const std::vector<std::optional<Error>>& refusals = {});

}  // namespace stator::api
