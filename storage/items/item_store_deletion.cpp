// Rows that nobody uses any more, a few at a time (item_store.h).
#include <algorithm>
#include <ranges>

#include "model/key.h"
#include "model/row_range.h"
#include "storage/items/item_store.h"
#include "storage/files/slice.h"
#include "storage/items/record_iterator.h"

namespace stator::storage {
namespace {

// The budget may allow only ten calls a second, and tests drop tables faster. So a call goes on after it has finished a
// space, and also within a space while very many others wait.
constexpr int kDeletionStepsMax = 32;
constexpr size_t kDroppedSpacesBehind = 64;

bool is_of_items(const model::RowKindTraits& traits) {
  return traits.owner == model::RowOwner::kItem || traits.owner == model::RowOwner::kExpiry;
}

// Other tables may still ask about the transactions that a deleted table took part in.
bool goes_with_deleted_items(std::string_view key) {
  if (key.size() < kRowKeyPrefix) return false;
  const model::RowKindTraits* traits = model::traits_of(static_cast<RowKind>(key[kRowKeyPrefix - 1]));
  return traits != nullptr && is_of_items(*traits) && traits->kind != RowKind::kLock && traits->kind != RowKind::kTransaction;
}

}  // namespace

bool ItemStore::has_dropped_rows() const {
  std::lock_guard lock(mutex_);
  return !dropped_.empty();
}

Result<bool> ItemStore::delete_dropped_rows(size_t rows_max) {
  std::lock_guard writing(write_mutex_);
  for (int step = 0; step < kDeletionStepsMax; ++step) {
    Dropped dropped;
    bool is_behind = false;
    {
      std::lock_guard lock(mutex_);
      if (dropped_.empty()) return false;
      dropped = dropped_.front();
      is_behind = dropped_.size() > kDroppedSpacesBehind;
    }
    // Rows that were applied before the space was dropped, and would come back behind the deletion.
    if (auto written = write_back(); !written) return Failure(std::move(written.error()));
    auto more =
        dropped.whole ? delete_space(dropped.space, dropped.items_only, rows_max) : delete_strays(dropped.space, rows_max);
    if (more && *more && is_behind) continue;
    if (more && *more) return true;
    if (auto failed = engine_->failure()) return Failure(std::move(*failed));
    if (!more) {
      first().tell_rows_kept(more.error());
      resume_.clear();
      resume_stripe_ = 0;
    }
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

// From where the last call ended: a seek across deleted rows takes half a second a million.
Result<bool> ItemStore::delete_space(SpaceId space, bool items_only, size_t rows_max) {
  const std::string prefix = space_prefix(space);
  StripedBatch batch(engine_->stripes());
  size_t looked_at = 0, deleted = 0, stripe = resume_stripe_;
  std::string next = resume_;
  for (; stripe < engine_->stripes(); ++stripe, next.clear()) {
    const auto rows = engine_->stripe(stripe).iterate(nullptr, false);
    const auto is_in_space = [&] { return rows->Valid() && view(rows->key()).starts_with(prefix); };
    for (rows->Seek(next.empty() ? prefix : next); looked_at < rows_max && is_in_space(); rows->Next(), ++looked_at) {
      if (items_only && !goes_with_deleted_items(view(rows->key()))) continue;
      batch.remove(view(rows->key()));
      ++deleted;
    }
    if (!rows->status().ok()) return Failure(engine_->stripe(stripe).read_error(rows->status()));
    if (!is_in_space()) continue;
    next = rows->key().ToString();
    break;
  }
  const bool done = stripe == engine_->stripes();
  if (done && !items_only) batch.remove(space_key(space));
  if (items_only && deleted != 0) {
    // The partitions' counts stay as they were, since only the log changes them. All that they count is garbage now.
    std::lock_guard lock(mutex_);
    const auto [key, value] = set_garbage(space, std::max(garbage_[space], live_bytes(space)));
    batch.put(key, *value);
  }
  if (auto written = engine_->write(batch); !written) return Failure(std::move(written.error()));
  unsynced_ = true;
  resume_ = std::move(next);
  resume_stripe_ = done ? 0 : stripe;
  return !done;
}

// Which items of the space belong to none of those that have it, in order. Nothing where nobody has it any more.
Result<std::vector<model::KeyRange>> ItemStore::unused_ranges(SpaceId space) const {
  std::vector<PartitionId> holders;
  {
    std::lock_guard lock(mutex_);
    for (const auto& [partition, held] : held_) {
      if (held.space == space) holders.push_back(partition);
    }
  }
  std::vector<model::KeyRange> used;
  for (const PartitionId partition : holders) {
    auto state = partition_state(partition);
    if (!state) return Failure(std::move(state.error()));
    used.push_back(std::move(state->applied.range));
  }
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
Result<bool> ItemStore::delete_strays(SpaceId space, size_t rows_max) {
  auto unused = unused_ranges(space);
  if (!unused) return Failure(std::move(unused.error()));
  ScanOptions options;
  options.fill_cache = false;
  if (resume_.empty() || *unused != unused_) {  // the beginning, or another one has left meanwhile
    resume_.clear();
    // Of a kind that is not in the order of items all rows are looked at, where there are items to be deleted. Found out once: to
    // look again is to pass over all that was deleted.
    scattered_.clear();
    unused_ = std::move(*unused);
    for (const model::KeyRange& range : unused_) {
      const RecordIterator items(*this, space, range);
      if (auto status = items.status(); !status) return Failure(std::move(status.error()));
      if (!items.valid()) continue;
      scattered_.resize(1);
      break;
    }
  }
  StripedBatch batch(engine_->stripes());
  std::string next;
  size_t looked_at = 0, deleted_bytes = 0;
  // From the last on the disk to the first: while an item is there, more of it may be.
  for (const model::RowKindTraits& traits : std::views::reverse(model::kRowKinds)) {
    if (!is_of_items(traits)) continue;
    const RowKind kind = traits.kind;
    const std::string prefix = kind_prefix(space, kind);
    if (!resume_.empty() && resume_ < prefix) continue;  // done
    for (const model::KeyRange& range : model::begins_with_item(kind) ? unused_ : scattered_) {
      if (!next.empty()) break;
      std::string from = row_key(space, kind, range.from);
      if (resume_.starts_with(prefix)) from = std::max(from, resume_);
      auto rows = scan(space, kind, {from.substr(kRowKeyPrefix), range.to}, options);
      for (; looked_at < rows_max && rows.valid(); rows.next(), ++looked_at) {
        const auto has_it = [&](const model::KeyRange& items) { return model::is_within(kind, rows.key(), items); };
        if (std::none_of(unused_.begin(), unused_.end(), has_it)) continue;
        batch.remove(row_key(space, kind, rows.key()));
        deleted_bytes += kRowKeyPrefix + rows.key().size() + rows.value().size();
      }
      if (auto status = rows.status(); !status) return Failure(std::move(status.error()));
      if (rows.valid()) next = row_key(space, kind, rows.key());
    }
  }
  if (deleted_bytes != 0) {
    {
      std::lock_guard lock(mutex_);
      const auto [key, value] = set_garbage(space, garbage_[space] + deleted_bytes);
      batch.put(key, *value);
    }
    if (auto written = engine_->write(batch); !written) return Failure(std::move(written.error()));
    unsynced_ = true;
  }
  resume_ = std::move(next);
  return !resume_.empty();
}

}  // namespace stator::storage
