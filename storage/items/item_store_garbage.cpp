// Counts the garbage of each space, so that the compactor knows which ones are worth rewriting (compactor.h).
//
// LevelDB does not tell how much of a range is deleted, and its size on disk cannot be compared with that of the items, which
// compress by an unknown factor. So deletions are counted as they are applied. The count is the value of the space's row and is
// written with them, so a restart neither loses it nor has to scan. It is only a hint: a store is correct with any count.
#include <algorithm>
#include <map>

#include "storage/items/item_store.h"

namespace stator::storage {
namespace {

// Roughly what a row takes beyond its item's size, and what LevelDB's marker of a deletion takes.
constexpr uint64_t kStoredRowOverhead = 64;

uint64_t live_bytes_of(const cluster::AppliedState& applied) {
  uint64_t bytes = applied.bytes + applied.items * kStoredRowOverhead;
  for (const model::IndexCounts& index : applied.local_indexes)
    bytes += index.counts.bytes + index.counts.items * kStoredRowOverhead;
  return bytes;
}

}  // namespace

ItemStore::Held ItemStore::held_of(const PartitionState& state) {
  return {.replica = {state.partition, state.replica},
          .space = state.space,
          .applied = state.applied.index,
          .range_epoch = state.applied.range_epoch,
          .changes = state.changes,
          .changes_extent = state.changes_extent,
          .last_change = state.last_change,
          .last_item_write = state.applied.stamp,
          .live_bytes = live_bytes_of(state.applied),
          .counts_approximate = state.applied.counts_approximate};
}

// A batch does not have the sizes of the items that it deletes, but the partition's counts fall by them. That also covers items
// that become smaller, or are replaced by a tombstone.
void ItemStore::count_garbage(const Changes& changes, const ApplyBatch& batch, std::vector<AppliedRows::Row>& rows) {
  const PartitionState& state = batch.state;
  const Held* before = nullptr;
  if (const auto staged = changes.find(state.partition); staged != changes.end()) {
    if (staged->second) before = &*staged->second;
  } else if (const auto held = held_.find(state.partition); held != held_.end()) {
    before = &held->second;
  }
  // A snapshot, a split and the recount after it change the counts without deleting anything.
  if (before == nullptr || before->space != state.space || before->range_epoch != state.applied.range_epoch ||
      before->counts_approximate != state.applied.counts_approximate)
    return;
  uint64_t deletions = 0, put_bytes = 0;
  for (const RowChange& row : batch.rows) {
    if (row.value && row.kind == RowKind::kItem) put_bytes += row.value->size();
    if (!row.value && model::is_item_or_tombstone(row.kind)) ++deletions;
  }
  // Puts would hide the deletions beside them. Without any, what they overwrite is left to LevelDB's own compactions.
  const uint64_t expected = before->live_bytes + (deletions != 0 ? put_bytes : 0);
  const uint64_t bytes = expected - std::min(expected, live_bytes_of(state.applied)) + deletions * kStoredRowOverhead;
  if (bytes != 0) rows.push_back(set_garbage(state.space, garbage_[state.space] + bytes));
}

AppliedRows::Row ItemStore::set_garbage(SpaceId space, uint64_t bytes) {
  std::string value;
  if (bytes == 0) {
    garbage_.erase(space);
  } else {
    garbage_[space] = bytes;
    append_u64_be(value, bytes);
  }
  return {space_key(space), std::move(value)};
}

uint64_t ItemStore::live_bytes(SpaceId space) const {
  uint64_t bytes = 0;
  for (const auto& [partition, held] : held_) bytes += held.space == space ? held.live_bytes : 0;
  return bytes;
}

std::vector<ItemStore::Garbage> ItemStore::garbage(uint64_t bytes_min) const {
  std::map<SpaceId, Garbage> spaces;
  {
    std::lock_guard lock(mutex_);
    for (const auto& [space, bytes] : garbage_) {
      if (bytes >= bytes_min && references_.contains(space)) spaces[space] = {space, bytes};
    }
    if (spaces.empty()) return {};
    for (const DroppedSpace& dropped : dropped_) spaces.erase(dropped.space);
    for (const auto& [partition, held] : held_) {
      if (const auto found = spaces.find(held.space); found != spaces.end()) found->second.live_bytes += held.live_bytes;
    }
  }
  std::vector<Garbage> sorted;
  sorted.reserve(spaces.size());
  for (const auto& [space, garbage] : spaces) sorted.push_back(garbage);
  return sorted;
}

void ItemStore::forget_garbage(const Garbage& freed) {
  std::lock_guard writing(write_mutex_);
  std::unique_lock lock(mutex_);
  if (!references_.contains(freed.space)) return;  // its row must not come back
  const uint64_t bytes = garbage_[freed.space];
  AppliedRows::Row row = set_garbage(freed.space, bytes - std::min(bytes, freed.bytes));
  lock.unlock();
  applied_rows_.add({std::move(row)});
  unsynced_ = true;
}

}  // namespace stator::storage
