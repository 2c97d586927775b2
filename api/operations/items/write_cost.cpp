// What an evaluated write costs. Called by the leader of its key's partition where throughput is limited. Pure.
#include "api/operations/items/write_cost.h"

#include <cmath>

#include "api/operations/shared/common.h"
#include "api/operations/items/index_changes.h"
#include "model/assert.h"

namespace stator::api {
namespace {

// Of a write whose answer is `answer`, with everything that it changes.
WriteCost cost_of(const Answer& answer, const std::vector<ItemChange>& changes) {
  WriteCost cost;
  const auto* item = std::get_if<ItemAnswer>(&answer);
  if (item == nullptr) return cost;
  cost.changes = changes;
  uint64_t of_indexes = 0;
  for (const ItemChange& change : changes) {
    for (const IndexChange& index : change.indexes) {
      if (index.local || index.vector) continue;
      const uint64_t units = half_units(index_write_units(index));
      of_indexes += units;
      cost.indexes.emplace_back(index.number, units);
    }
  }
  const uint64_t all = half_units(item->capacity.write_units);
  STATOR_ASSERT(all >= of_indexes, "the indexes' capacity is a part of the whole");
  cost.table = all - of_indexes;
  return cost;
}

}  // namespace

uint64_t half_units(double capacity_units) {
  STATOR_ASSERT(capacity_units >= 0, "capacity is never given back");
  return static_cast<uint64_t>(std::llround(capacity_units * 2));
}

std::vector<IndexEntryCost> index_entry_costs(std::span<const ItemChange> changes) {
  std::vector<IndexEntryCost> costs;
  for (const ItemChange& change : changes) {
    for (const IndexChange& index : change.indexes) {
      if (index.local || index.vector) continue;
      if (index.before && index.after && index.before->key == index.after->key) {
        costs.push_back({index.number, index.after->key, half_units(index_write_units(index))});
        continue;
      }
      if (index.before) costs.push_back({index.number, index.before->key, half_units(write_units(index.before->size_bytes))});
      if (index.after) costs.push_back({index.number, index.after->key, half_units(write_units(index.after->size_bytes))});
    }
  }
  return costs;
}

WriteCost write_cost(const Evaluation& evaluation, const StoredItemPtr& old) {
  if (const auto* effects = std::get_if<Effects>(&evaluation)) return cost_of(effects->answer, effects->items);
  if (const auto* answer = std::get_if<Answer>(&evaluation)) return cost_of(*answer, {});
  WriteCost cost;
  if (std::get<Error>(evaluation).code == ErrorCode::kConditionalCheckFailed)
    cost.table = half_units(write_units(old ? old->size_bytes : 0));
  return cost;
}

uint64_t transaction_action_cost(const Capacity& capacity) {
  double units = 2 * capacity.write_units;
  for (const IndexUnits& index : capacity.indexes) units -= index.local ? index.units : 2 * index.units;
  return half_units(units);
}

WriteCost transaction_cost(const BatchAnswer& answer, const std::vector<ItemChange>& changes) {
  WriteCost cost;
  cost.changes = changes;
  for (const auto& part : answer.parts) {
    if (const auto* item = std::get_if<ItemAnswer>(&part)) cost.table += transaction_action_cost(item->capacity);
  }
  for (const ItemChange& change : changes) {
    for (const IndexChange& index : change.indexes) {
      if (!index.local && !index.vector) cost.indexes.emplace_back(index.number, half_units(index_write_units(index)));
    }
  }
  return cost;
}

}  // namespace stator::api
