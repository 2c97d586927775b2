// Finds the spaces of deleted tables whose items nobody needs. Such a table is kept for its streams, which do not read items.
//
// Each replica decides this from its own rows, and no log entry records it. So there are no stream records of it, and members
// with an earlier version simply keep their items until the table is dropped.
#include <algorithm>

#include "model/table_record.h"
#include "storage/items/item_store.h"
#include "storage/items/shared_space.h"

namespace stator::storage {

void ItemStore::notice_schema(SpaceId space, std::span<const RowChange> rows) {
  if (std::ranges::find(rows, RowKind::kSchema, &RowChange::kind) != rows.end()) schemas_to_check_[space] = false;
}

Result<bool> ItemStore::has_given_up_items(const PartitionState& state, const Snapshot& snapshot) const {
  auto row = get(state.space, RowKind::kSchema, stored_key(state, RowKind::kSchema, {}), &snapshot);
  if (!row) return Failure(std::move(row.error()));
  if (!row->has_value()) return false;
  const auto table = model::decode_table_record(**row);
  return table.ok() && table->deleted != model::Stamp{} && !table->archived;
}

// The halves of a split share a space, and one may be behind the other. A lock's commit reads the item that it replaces.
Result<ItemStore::ItemUse> ItemStore::item_use(std::span<const PartitionId> holders) const {
  const Snapshot now = snapshot();
  size_t given_up = 0;
  bool locked = false;
  for (const PartitionId partition : holders) {
    auto state = partition_state(partition, &now);
    if (!state) return Failure(std::move(state.error()));
    auto has_given_up = has_given_up_items(*state, now);
    if (!has_given_up) return Failure(std::move(has_given_up.error()));
    if (!*has_given_up) continue;
    ++given_up;
    const auto locks = scan(state->space, RowKind::kLock, state->applied.range, {}, &now);
    if (auto status = locks.status(); !status) return Failure(std::move(status.error()));
    locked = locked || locks.valid();
  }
  if (given_up == 0) return ItemUse::kInUse;
  return locked || given_up < holders.size() ? ItemUse::kEnding : ItemUse::kUnused;
}

// The second check gives the replica time to apply the entries right behind the deletion, and to tell its readers.
void ItemStore::drop_items_of_deleted_tables() {
  std::unordered_map<SpaceId, bool> spaces;
  std::unordered_map<SpaceId, std::vector<PartitionId>> holders;
  {
    // With write_mutex_, since apply() notices a schema before its row can be read.
    std::lock_guard writing(write_mutex_);
    std::lock_guard lock(mutex_);
    if (schemas_to_check_.empty()) return;
    spaces.swap(schemas_to_check_);
    for (const auto& [partition, held] : held_) {
      if (spaces.contains(held.space)) holders[held.space].push_back(partition);
    }
  }
  for (const auto& [space, was_unused] : spaces) {
    // A space without holders is receiving a snapshot.
    auto use = holders.contains(space) ? item_use(holders[space]) : Result<ItemUse>(ItemUse::kEnding);
    if (!use && use.error().code == ErrorCode::kNotFound) use = ItemUse::kEnding;  // a holder has just left
    if (!use) first().tell_rows_kept(use.error());
    if (!use || *use == ItemUse::kInUse) continue;
    std::lock_guard lock(mutex_);
    // If a holder has moved to another space meanwhile, the check has read the wrong rows.
    const auto stayed = [&, here = space](PartitionId id) { return held_.contains(id) && held_.at(id).space == here; };
    const bool unused = *use == ItemUse::kUnused && std::ranges::all_of(holders[space], stayed);
    if (unused && was_unused) {
      dropped_.push_back({.space = space, .items_only = true});
    } else if (references_.contains(space)) {
      schemas_to_check_.try_emplace(space, unused);
    }
  }
}

}  // namespace stator::storage
