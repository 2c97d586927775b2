// WriteCost: what a write takes of the throughput of its table and of each global index, by what its evaluation gave.
// In half capacity units: the smallest read costs one, so that whole numbers do for all. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "api/answer.h"
#include "api/view.h"

namespace stator::api {

// Requires units >= 0, as consumed capacity always is.
uint64_t half_units(double capacity_units);

struct WriteCost {
  uint64_t table = 0;                                   // local indexes included: they lie in the table's partitions
  std::vector<std::pair<uint16_t, uint64_t>> indexes;  // global ones that it changes, by number
  std::span<const ItemChange> changes = {};             // valid for as long as what the cost was computed from
};

// The part of WriteCost::indexes that falls on one key of a global index.
struct IndexEntryCost {
  uint16_t index = 0;
  std::string_view key;
  uint64_t half_units = 0;
};
// An entry that moves is charged to both of its keys.
std::vector<IndexEntryCost> index_entry_costs(std::span<const ItemChange> changes);

// The part of WriteCost::table that falls on one item.
struct ItemCost {
  std::string_view key;
  uint64_t half_units = 0;
};

// `old`: what was there before; null: nothing. A condition that failed costs as much as the item that it looked at, one unit
// at least (Developer Guide, "Capacity unit consumption for writes"); other errors cost nothing.
WriteCost write_cost(const Evaluation& evaluation, const StoredItemPtr& old);
// What one action of a transaction adds to WriteCost::table: its item counts twice, and its entries in local indexes once.
uint64_t transaction_action_cost(const Capacity& capacity);
// Of a transaction's actions on one partition, done together.
WriteCost transaction_cost(const BatchAnswer& answer, const std::vector<ItemChange>& changes);

}  // namespace stator::api
