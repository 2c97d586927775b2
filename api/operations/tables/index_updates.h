// GlobalSecondaryIndexUpdates and VectorIndexUpdates: indexes that UpdateTable makes, changes or deletes while the table is in use.
// Group 0 makes and fills what is CREATING and removes what is DELETING; here only the table's wish changes. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/error.h"
#include "api/json.h"
#include "api/operations/shared/throughput.h"
#include "model/table.h"

namespace stator::api {

struct IndexUpdate {
  enum class Action : uint8_t { kCreate, kUpdate, kDelete };
  Action action = Action::kUpdate;
  std::string name;
  model::GlobalIndex index;                        // kCreate: name, keys, projection
  std::vector<model::KeyAttribute> definitions;    // kCreate: of its keys, as the request has them
  std::optional<AskedThroughput> throughput;       // kCreate, kUpdate
  AskedUnits on_demand;
  AskedUnits warm;
  bool vector = false;  // it is one of the VectorIndexUpdates
};

// All that can be refused without the table. Requires a body that fits its shape.
Result<std::vector<IndexUpdate>> read_index_updates(const json::Value& body);
// An index's WarmThroughput beside another change.
Failure warm_alone(std::string_view index);
// Whether an index is made or deleted: the service does one of these at a time, alone.
bool makes_or_deletes(const std::vector<IndexUpdate>& updates);

// A new index counts as being filled after so long, though no partition has said so: where all that could fill it are lost, it
// can be deleted all the same, and its table after it.
inline constexpr uint64_t kAllocationSecondsMax = 60;
// The table as of `stamp` in that respect, and what its status is then.
model::TableStatus status_at(const model::Table& table, model::Stamp stamp);
void end_old_allocations(model::Table& table, model::Stamp stamp);

// The table's global indexes of which it holds, for errors.
std::string names_of(const model::Table& table, std::string_view separator,
                     const std::function<bool(const model::GlobalIndex&)>& holds);

// That the indexes are there, and may be changed now.
Result<void> check_index_updates(const model::Table& table, const std::vector<IndexUpdate>& updates);
// A change of the table's own capacity waits until no index is made or deleted.
Result<void> check_indexes_settled(const model::Table& table);
// Its limits on demand wait for the first phase of a new index only.
Result<void> check_no_index_begins(const model::Table& table);

// Applies `updates` to `table`, whose billing mode is the one that they lead to; `before` is the table as it is. In `shown`,
// the table as the answer has it: what the service would still be busy with, with its figures from before.
Result<void> apply_index_updates(const model::Table& before, const std::vector<IndexUpdate>& updates, model::Stamp stamp,
                                 model::Table& table, model::Table& shown);

}  // namespace stator::api
