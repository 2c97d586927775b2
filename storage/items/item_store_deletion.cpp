// Deletes the rows that nobody uses any more (item_store.h): first whole table files of them, and then the rest, a few at a time.
//
// LevelDB's iterators pass over deleted rows one by one, which takes minutes in a large table. So the rows are looked for without
// a lock, the position is saved with each batch, and rows at both ends of a large space stop the iterators of its neighbours.
#include <algorithm>
#include <array>
#include <ranges>

#include "model/assert.h"
#include "model/key.h"
#include "model/row_range.h"
#include "storage/engine/table_discard.h"
#include "storage/items/item_store.h"
#include "storage/files/crc32c.h"
#include "storage/files/slice.h"
#include "storage/items/record_iterator.h"

namespace stator::storage {
namespace {

// The budget may allow only ten calls a second, and tests drop tables faster. So a call goes on after it has finished a
// space, and also within a space while very many others wait.
constexpr int kDeletionStepsMax = 32;
constexpr size_t kDroppedSpacesBehind = 64;
// Fences stay for ever, so a space gets them only once so many of its bytes are deleted.
constexpr uint64_t kFencedBytesMin = 4 * 1024 * 1024;
constexpr size_t kSavedPositionHeader = 17;  // garbage u64, scope u64, stripe u8

bool is_of_items(const model::RowKindTraits& traits) {
  return traits.owner == model::RowOwner::kItem || traits.owner == model::RowOwner::kExpiry;
}

// Other tables may still ask about the transactions that a deleted table took part in.
bool goes_with_deleted_items(std::string_view key) {
  if (key.size() < kRowKeyPrefix) return false;
  const model::RowKindTraits* traits = model::traits_of(static_cast<RowKind>(key[kRowKeyPrefix - 1]));
  return traits != nullptr && is_of_items(*traits) && traits->kind != RowKind::kLock && traits->kind != RowKind::kTransaction;
}

// No kind of row has these numbers, so nothing reads a fence.
std::array<std::string, 2> fences_of(SpaceId space) { return {space_prefix(space) + '\0', space_prefix(space) + '\xff'}; }

uint32_t deletion_scope(bool whole, bool items_only, const std::vector<model::KeyRange>& unused) {
  std::string text{whole, items_only};
  for (const model::KeyRange& range : unused) {
    for (const std::string& key : {range.from, range.to}) {
      append_u64_be(text, key.size());
      text += key;
    }
  }
  return crc32c(text);
}

// Whether the table may have a row of an item in `items`. REQUIRES: all its rows are of one space.
bool may_have_items(const Engine::Table& table, const model::KeyRange& items) {
  const std::string_view first = table.first, last = table.last;
  if (first.size() < kRowKeyPrefix || !last.starts_with(first.substr(0, kRowKeyPrefix))) return true;
  if (!model::begins_with_item(static_cast<RowKind>(first[kRowKeyPrefix - 1]))) return true;
  return last.substr(kRowKeyPrefix) >= items.from && (items.to.empty() || first.substr(kRowKeyPrefix) < items.to);
}

}  // namespace

struct ItemStore::DeletionStep {
  StripedBatch batch;
  std::vector<model::KeyRange> unused = {};  // of a space that is still in use
  DeletionPosition position = {};            // first before the batch, then after it
  uint64_t bytes = 0;                        // of the rows in the batch
};

void ItemStore::load_deletion_position(SpaceId space, std::string_view saved) {
  if (saved.size() <= kSavedPositionHeader) return;
  deletion_positions_[space] = {static_cast<uint32_t>(read_u64_be(saved.data() + 8)), static_cast<uint8_t>(saved[16]),
                                std::string(saved.substr(kSavedPositionHeader))};
}

bool ItemStore::has_dropped_rows() const {
  std::lock_guard lock(mutex_);
  return !dropped_.empty();
}

Result<bool> ItemStore::delete_dropped_rows(size_t rows_max) {
  for (int step = 0; step < kDeletionStepsMax; ++step) {
    Dropped dropped;
    bool is_behind = false;
    {
      std::lock_guard lock(mutex_);
      if (dropped_.empty()) return false;
      dropped = dropped_.front();
      is_behind = dropped_.size() > kDroppedSpacesBehind;
    }
    auto more = delete_some(dropped, rows_max);
    if (more && *more && is_behind && !(discard_ && discard_->is_running())) continue;
    if (more && *more) return true;
    if (auto failed = engine_->failure()) return Failure(std::move(*failed));
    if (!more) first().tell_rows_kept(more.error());
    deleted_bytes_ = 0;
    discard_.reset();
    has_discarded_ = false;
    std::lock_guard lock(mutex_);
    dropped_.pop_front();
    if (dropped.whole && !dropped.items_only) {
      garbage_.erase(dropped.space);
      if (!more) references_[dropped.space] = 0;  // it is not empty: as if somebody had allocated it
    }
  }
  return has_dropped_rows();
}

std::vector<std::pair<SpaceId, SpaceId>> ItemStore::empty_spaces() const {
  std::lock_guard writing(write_mutex_);
  std::vector<SpaceId> used{SpaceId(0), SpaceId(next_space_)};
  {
    std::lock_guard lock(mutex_);
    for (const auto& [space, count] : references_) used.push_back(space);
    for (const Dropped& dropped : dropped_) used.push_back(dropped.space);
  }
  std::sort(used.begin(), used.end());
  std::vector<std::pair<SpaceId, SpaceId>> empty;
  for (size_t i = 1; i < used.size(); ++i) {
    const SpaceId next(used[i - 1].value + 1);
    if (next < used[i]) empty.emplace_back(next, used[i]);
  }
  return empty;
}

Result<bool> ItemStore::delete_some(const Dropped& dropped, size_t rows_max) {
  DeletionStep step{StripedBatch(engine_->stripes())};
  const auto unused_now = [&] { return dropped.whole ? std::vector<model::KeyRange>() : unused_ranges(dropped.space); };
  {
    const std::lock_guard writing(write_mutex_);
    auto unused = unused_now();
    if (!unused) return Failure(std::move(unused.error()));
    step.unused = std::move(*unused);
  }
  // Rows that were applied before the space was dropped, and would come back behind the deletion.
  if (auto written = write_back(); !written) return Failure(std::move(written.error()));
  step.position.scope = deletion_scope(dropped.whole, dropped.items_only, step.unused);
  const auto saved = deletion_positions_.find(dropped.space);
  const bool resumes = saved != deletion_positions_.end() && saved->second.scope == step.position.scope;
  if (resumes) step.position = saved->second;
  // Discarding a table uncovers the rows that its markers had deleted. Before the position, nothing would delete them again.
  if (!resumes && discard_some_tables(dropped, step)) return true;
  auto found = dropped.whole ? find_in_space(dropped, rows_max, step) : find_strays(dropped.space, rows_max, step);
  if (!found) return Failure(std::move(found.error()));
  const bool more = !step.position.key.empty();
  if (step.bytes == 0 && !more && !resumes && (!dropped.whole || dropped.items_only)) return false;

  const std::lock_guard writing(write_mutex_);
  auto unused = unused_now();
  if (!unused) return Failure(std::move(unused.error()));
  if (*unused != step.unused) return true;  // The partitions of the space have changed meanwhile.
  if (auto written = write_deletions(dropped, step); !written) return Failure(std::move(written.error()));
  deletion_positions_.erase(dropped.space);
  if (more) deletion_positions_.emplace(dropped.space, std::move(step.position));
  return more;
}

// Returns whether there is more of that to do. What it leaves, for example for lack of room, is deleted row by row.
bool ItemStore::discard_some_tables(const Dropped& dropped, const DeletionStep& step) {
  if (!discard_ || (!discard_->is_running() && discard_scope_ != step.position.scope)) {
    discard_scope_ = step.position.scope;
    std::vector<StoredRange> ranges;
    if (dropped.items_only) {
      ranges = bulk_ranges(dropped.space, {});
    } else if (dropped.whole) {
      auto [begin, end] = fences_of(dropped.space);
      ranges.push_back({begin + '\0', std::move(end)});
    }
    for (const model::KeyRange& items : step.unused)
      std::ranges::move(bulk_ranges(dropped.space, items), std::back_inserter(ranges));
    const auto confirm = [this, dropped](std::span<const Engine::Table> tables) { return confirm_unused(dropped, tables); };
    discard_ = std::make_unique<TableDiscard>(*engine_, std::move(ranges), confirm);
  }
  if (discard_->is_running()) discard_->step();
  has_discarded_ = has_discarded_ || discard_->has_discarded();
  return discard_->is_running() || discard_scope_ != step.position.scope;
}

// A wrong range would destroy live rows, so each table is compared with the partitions again, without the ranges that chose it.
bool ItemStore::confirm_unused(const Dropped& dropped, std::span<const Engine::Table> tables) const {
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
    STATOR_ASSERT(!references_.contains(dropped.space), "nobody uses a space whose tables are all discarded");
  }
  const std::string prefix = space_prefix(dropped.space);
  for (const Engine::Table& table : tables) {
    const bool is_in_space = dropped.space != SpaceId(0) && table.first.starts_with(prefix) && table.last.starts_with(prefix);
    STATOR_ASSERT(is_in_space, "a discarded table has only rows of the dropped space");
    if (dropped.items_only) {
      const bool has_one_kind = table.last.starts_with(table.first.substr(0, kRowKeyPrefix));
      STATOR_ASSERT(has_one_kind && goes_with_deleted_items(table.first), "a deleted table keeps the rows that its streams need");
      continue;
    }
    for (const PartitionState& holder : *holders)
      STATOR_ASSERT(!may_have_items(table, holder.applied.range), "a discarded table has no row of a partition");
  }
  return true;
}

// Requires write_mutex_.
Result<void> ItemStore::write_deletions(const Dropped& dropped, DeletionStep& step) {
  const SpaceId space = dropped.space;
  const bool had_fences = deleted_bytes_ >= kFencedBytesMin;
  deleted_bytes_ += step.bytes;
  if (!had_fences && deleted_bytes_ >= kFencedBytesMin) {
    for (size_t stripe = 0; stripe < engine_->stripes(); ++stripe) {
      for (const std::string& fence : fences_of(space)) step.batch.part(stripe).Put(fence, {});
    }
  }
  std::string value;
  {
    const std::lock_guard lock(mutex_);
    uint64_t garbage = garbage_[space];
    if (!dropped.whole) garbage += step.bytes;
    // The partitions' counts stay as they were, since only the log changes them. All that they count is garbage now.
    if (dropped.items_only && step.bytes != 0) garbage = std::max(garbage, live_bytes(space));
    value = *set_garbage(space, garbage).second;
  }
  const DeletionPosition& position = step.position;
  if (!position.key.empty()) {
    value.resize(sizeof(uint64_t));
    append_u64_be(value, position.scope);
    value.push_back(static_cast<char>(position.stripe));
    value += position.key;
  }
  const bool is_gone = position.key.empty() && dropped.whole && !dropped.items_only;
  is_gone ? step.batch.remove(space_key(space)) : step.batch.put(space_key(space), value);
  unsynced_ = true;
  return engine_->write(step.batch);
}

Result<void> ItemStore::find_in_space(const Dropped& dropped, size_t rows_max, DeletionStep& step) const {
  const auto [begin, end] = fences_of(dropped.space);
  DeletionPosition& position = step.position;
  for (size_t looked_at = 0; position.stripe < engine_->stripes(); ++position.stripe, position.key.clear()) {
    const Engine& stripe = engine_->stripe(position.stripe);
    const auto rows = stripe.iterate(nullptr, false);
    const auto is_in_space = [&rows, &end = end] { return rows->Valid() && view(rows->key()) < end; };
    for (rows->Seek(std::max(position.key, begin + '\0')); looked_at < rows_max && is_in_space(); rows->Next(), ++looked_at) {
      if (dropped.items_only && !goes_with_deleted_items(view(rows->key()))) continue;
      step.batch.remove(view(rows->key()));
      step.bytes += rows->key().size() + rows->value().size();
    }
    if (!rows->status().ok()) return Failure(stripe.read_error(rows->status()));
    if (!is_in_space()) continue;
    position.key = rows->key().ToString();
    break;
  }
  return {};
}

// Requires write_mutex_.
Result<std::vector<PartitionState>> ItemStore::holders_of(SpaceId space) const {
  std::vector<PartitionId> holders;
  {
    std::lock_guard lock(mutex_);
    for (const auto& [partition, held] : held_) {
      if (held.space == space) holders.push_back(partition);
    }
  }
  std::vector<PartitionState> states;
  for (const PartitionId partition : holders) {
    auto state = partition_state(partition);
    if (!state) return Failure(std::move(state.error()));
    states.push_back(std::move(*state));
  }
  return states;
}

// Which items of the space belong to none of those that have it, in order. Nothing where nobody has it any more.
Result<std::vector<model::KeyRange>> ItemStore::unused_ranges(SpaceId space) const {
  auto holders = holders_of(space);
  if (!holders) return Failure(std::move(holders.error()));
  std::vector<model::KeyRange> used;
  for (PartitionState& state : *holders) used.push_back(std::move(state.applied.range));
  std::sort(used.begin(), used.end(), [](const auto& a, const auto& b) { return a.from < b.from; });
  std::vector<model::KeyRange> unused;
  std::string from;
  for (const model::KeyRange& range : used) {
    if (from < range.from) unused.push_back({from, range.from});
    if (range.to.empty()) return unused;
    from = std::max(from, range.to);
  }
  if (!used.empty()) unused.push_back({from, ""});
  return unused;
}

// Rows of the space that are of no item that anybody there has.
Result<void> ItemStore::find_strays(SpaceId space, size_t rows_max, DeletionStep& step) const {
  const std::string resume = std::exchange(step.position.key, {});
  const std::vector<model::KeyRange>& unused = step.unused;
  if (unused.empty()) return {};
  // Of a kind that is not in the order of items all rows are looked at, where there are items to be deleted. Found out only at the
  // beginning: to look again is to pass over all that was deleted.
  std::vector<model::KeyRange> scattered(resume.empty() && !has_discarded_ ? 0 : 1);
  for (size_t i = 0; i < unused.size() && scattered.empty(); ++i) {
    const RecordIterator items(*this, space, unused[i]);
    if (auto status = items.status(); !status) return status;
    if (items.valid()) scattered.resize(1);
  }
  std::string& next = step.position.key;
  size_t looked_at = 0;
  // From the last on the disk to the first: while an item is there, more of it may be.
  for (const model::RowKindTraits& traits : std::views::reverse(model::kRowKinds)) {
    if (!is_of_items(traits)) continue;
    const RowKind kind = traits.kind;
    const std::string prefix = kind_prefix(space, kind);
    if (!resume.empty() && resume < prefix) continue;  // done
    for (const model::KeyRange& range : model::begins_with_item(kind) ? unused : scattered) {
      if (!next.empty()) break;
      std::string from = row_key(space, kind, range.from);
      if (resume.starts_with(prefix)) from = std::max(from, resume);
      auto rows = scan(space, kind, {from.substr(kRowKeyPrefix), range.to}, {.fill_cache = false});
      for (; looked_at < rows_max && rows.valid(); rows.next_for(unused), ++looked_at) {
        const auto has_it = [&](const model::KeyRange& items) { return model::is_within(kind, rows.key(), items); };
        if (std::ranges::none_of(unused, has_it)) continue;
        step.batch.remove(row_key(space, kind, rows.key()));
        step.bytes += kRowKeyPrefix + rows.key().size() + rows.value().size();
      }
      if (auto status = rows.status(); !status) return status;
      if (rows.valid()) next = row_key(space, kind, rows.key());
    }
  }
  return {};
}

}  // namespace stator::storage
