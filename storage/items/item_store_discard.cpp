// The first step of deleting unused rows (item_store.h): discarding the blocks of table files that have only such rows.
//
// One discard serves all spaces that are ready for it. A table has a space for each partition, and on a full disk there may be no
// room to copy the other spaces while the first one is freed.
#include <algorithm>
#include <iterator>
#include <utility>

#include "model/assert.h"
#include "model/row_range.h"
#include "storage/engine/internals/table_discard.h"
#include "storage/items/item_store.h"

namespace stator::storage {
namespace {

// Of a stripe. The compactor would not rewrite less either.
constexpr uint64_t kUrgentDiscardBytes = uint64_t{128} << 10U;

std::vector<StoredRange> ranges_to_discard(const DroppedSpace& dropped, const std::vector<model::KeyRange>& unused) {
  if (dropped.items_only) return bulk_ranges(dropped.space, {});
  if (dropped.whole) {
    auto [begin, end] = fences_of(dropped.space);
    return {{begin + '\0', std::move(end)}};
  }
  std::vector<StoredRange> ranges;
  for (const model::KeyRange& items : unused) std::ranges::move(bulk_ranges(dropped.space, items), std::back_inserter(ranges));
  return ranges;
}

// Whether the part may have a row of an item in `items`. REQUIRES: all its rows are of one space.
bool may_have_items(const TablePart& part, const model::KeyRange& items) {
  const std::string_view first = part.first, last = part.last;
  if (first.size() < kRowKeyPrefix || !last.starts_with(first.substr(0, kRowKeyPrefix))) return true;
  if (!model::begins_with_item(static_cast<RowKind>(first[kRowKeyPrefix - 1]))) return true;
  return last.substr(kRowKeyPrefix) >= items.from && (items.to.empty() || first.substr(kRowKeyPrefix) < items.to);
}

}  // namespace

// If the unused ranges cannot be read, the deletion of single rows reports that.
void ItemStore::plan_deletion(const DroppedSpace& dropped) {
  Deletion& deletion = deletions_[dropped.space];
  deletion.to_discard.clear();
  const auto unused = prepare_deletion(dropped);
  if (!unused) return;
  const uint32_t scope = deletion_scope(dropped, *unused);
  if (std::exchange(deletion.planned_scope, scope) != scope) deletion.next_snapshot = engine_->open_snapshots().next_number();
  // A discard uncovers the rows that its markers had deleted. Before the position, nothing would delete them again.
  if (!deletion.position.resumes(scope)) deletion.to_discard = ranges_to_discard(dropped, *unused);
}

void ItemStore::begin_discard(std::span<const DroppedSpace> queue) {
  const auto is_undecided = [this](const DroppedSpace& dropped) {
    const Deletion& deletion = deletions_[dropped.space];
    return !deletion.planned_scope || !deletion.to_discard.empty();
  };
  awaited_reader_.clear();
  if (std::ranges::none_of(queue, is_undecided)) return;
  const bool is_short_of_room = engine_->spare_bytes() == 0;
  std::vector<TableDiscard::Unused> unused;
  for (const DroppedSpace& dropped : queue) {
    if (!is_undecided(dropped)) continue;
    plan_deletion(dropped);
    Deletion& deletion = deletions_[dropped.space];
    if (deletion.to_discard.empty()) continue;
    std::string reader = engine_->open_snapshots().await_readers_before(deletion.next_snapshot, deletion.to_discard);
    if (reader.empty()) {
      const auto confirm = [this, dropped](std::span<const TablePart> parts) { return confirm_unused(dropped, parts); };
      unused.push_back({deletion.to_discard, confirm});
      discarding_.push_back(dropped.space);
    } else if (is_short_of_room || bytes_of_ranges(*engine_, deletion.to_discard) >= TableDiscard::kWorthwhileBytes) {
      awaited_reader_ = std::move(reader);
    } else {
      deletion.to_discard.clear();  // A snapshot keeps seeing the rows that are deleted one by one.
    }
  }
  if (unused.empty()) return;
  // Deleting single rows takes room for their markers, and frees nothing until all older snapshots have ended.
  const bool is_urgent = is_short_of_room || engine_->open_snapshots().has_any_kept();
  const uint64_t bytes_min = is_urgent ? kUrgentDiscardBytes : TableDiscard::kWorthwhileBytes;
  discard_ = std::make_unique<TableDiscard>(*engine_, std::move(unused), bytes_min);
}

// A discard that lacks room is given up and begun again later, so that the spaces that are dropped meanwhile count as dead too.
// Deleting its rows one by one would not help, since that needs the same room, and more for the markers.
void ItemStore::step_discard() {
  discard_->step();
  if (discard_->is_running()) return;
  lacks_room_ = discard_->lacks_room();
  for (const SpaceId space : std::exchange(discarding_, {})) {
    Deletion& deletion = deletions_[space];
    deletion.has_discarded = deletion.has_discarded || discard_->has_discarded();
    if (!discard_->lacks_room()) deletion.to_discard.clear();
  }
  discard_.reset();
}

// A wrong range would destroy live rows, so each part is compared with the partitions again, without the ranges that chose it.
bool ItemStore::confirm_unused(const DroppedSpace& dropped, std::span<const TablePart> parts) const {
  std::unique_lock writing(write_mutex_);
  const auto holders = holders_of(dropped.space);
  writing.unlock();
  if (!holders) return false;
  if (dropped.items_only) {
    const Snapshot now = snapshot();
    const auto has_given_up = [&](const PartitionState& holder) {
      const auto given_up = has_given_up_items(holder, now);
      return given_up && *given_up;
    };
    if (!std::ranges::all_of(*holders, has_given_up)) return false;
  } else if (dropped.whole) {
    const std::lock_guard lock(mutex_);
    STATOR_ASSERT(!references_.contains(dropped.space), "nobody uses a space whose rows are all discarded");
  }
  const std::string prefix = space_prefix(dropped.space);
  for (const TablePart& part : parts) {
    const bool is_in_space = dropped.space != SpaceId(0) && part.first.starts_with(prefix) && part.last.starts_with(prefix);
    STATOR_ASSERT(is_in_space, "a discarded part has only rows of the dropped space");
    if (dropped.items_only) {
      const bool has_one_kind = part.last.starts_with(part.first.substr(0, kRowKeyPrefix));
      STATOR_ASSERT(has_one_kind && goes_with_deleted_items(part.first), "a deleted table keeps the rows that its streams need");
      continue;
    }
    for (const PartitionState& holder : *holders)
      STATOR_ASSERT(!may_have_items(part, holder.applied.range), "a discarded part has no row of a partition");
  }
  return true;
}

}  // namespace stator::storage
