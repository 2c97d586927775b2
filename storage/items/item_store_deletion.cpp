// Deletes the rows that nobody uses any more (item_store.h): after the discard (item_store_discard.cpp), a few at a time.
//
// LevelDB's iterators pass over deleted rows one by one, which takes minutes in a large table. So the rows are looked for without
// a lock, the position is saved with each batch, and rows at both ends of a large space stop the iterators of its neighbours.
#include <algorithm>
#include <ranges>

#include "model/key.h"
#include "model/row_range.h"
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

// The rows of a higher rank include nearly all those of a lower one.
int deletion_rank(const DroppedSpace& dropped) { return !dropped.whole ? 0 : dropped.items_only ? 1 : 2; }

}  // namespace

// Other tables may still ask about the transactions that a deleted table took part in.
bool goes_with_deleted_items(std::string_view key) {
  if (key.size() < kRowKeyPrefix) return false;
  const model::RowKindTraits* traits = model::traits_of(static_cast<RowKind>(key[kRowKeyPrefix - 1]));
  return traits != nullptr && is_of_items(*traits) && traits->kind != RowKind::kLock && traits->kind != RowKind::kTransaction;
}

uint32_t deletion_scope(const DroppedSpace& dropped, const std::vector<model::KeyRange>& unused) {
  std::string text{dropped.whole, dropped.items_only};
  for (const model::KeyRange& range : unused) {
    for (const std::string& key : {range.from, range.to}) {
      append_u64_be(text, key.size());
      text += key;
    }
  }
  return crc32c(text);
}

struct ItemStore::DeletionStep {
  StripedBatch batch;
  std::vector<model::KeyRange> unused = {};  // of a space that is still in use
  DeletionPosition position = {};            // first before the batch, then after it
  uint64_t bytes = 0;                        // of the rows in the batch
  bool has_discarded = false;
};

void ItemStore::load_deletion_position(SpaceId space, std::string_view saved) {
  if (saved.size() <= kSavedPositionHeader) return;
  deletions_[space].position = {static_cast<uint32_t>(read_u64_be(saved.data() + 8)), static_cast<uint8_t>(saved[16]),
                                std::string(saved.substr(kSavedPositionHeader))};
}

bool ItemStore::has_dropped_rows() const {
  std::lock_guard lock(mutex_);
  return !dropped_.empty();
}

// One for each space, the oldest first.
std::vector<DroppedSpace> ItemStore::next_deletions() const {
  std::vector<DroppedSpace> queue;
  std::unordered_map<SpaceId, size_t> places;
  const std::lock_guard lock(mutex_);
  for (const DroppedSpace& dropped : dropped_) {
    const auto [place, is_new] = places.try_emplace(dropped.space, queue.size());
    if (is_new) queue.push_back(dropped);
    if (deletion_rank(dropped) > deletion_rank(queue[place->second])) queue[place->second] = dropped;
  }
  return queue;
}

Result<bool> ItemStore::delete_dropped_rows(size_t rows_max) {
  lacks_room_ = false;
  const std::vector<DroppedSpace> queue = next_deletions();
  if (!discard_) begin_discard(queue);
  if (discard_) step_discard();
  if (!discard_) return delete_single_rows(queue, rows_max);
  awaited_reader_.clear();  // Nothing checks on that reader until the discard has ended.
  return true;
}

Result<bool> ItemStore::delete_single_rows(std::span<const DroppedSpace> queue, size_t rows_max) {
  auto next = queue.begin();
  for (int step = 0; step < kDeletionStepsMax && !lacks_room_; ++step) {
    next = std::find_if(next, queue.end(), [this](const DroppedSpace& one) { return deletions_[one.space].to_discard.empty(); });
    if (next == queue.end()) break;
    const auto more = delete_some(*next, rows_max);
    if (more && *more && queue.size() > kDroppedSpacesBehind && deletions_[next->space].planned_scope) continue;
    if (more && *more) return true;
    if (auto failed = engine_->failure()) return Failure(std::move(*failed));
    if (!more) first().tell_rows_kept(more.error());
    end_deletion(*next++, !more);
  }
  return has_dropped_rows();
}

void ItemStore::end_deletion(const DroppedSpace& dropped, bool has_failed) {
  deletions_.erase(dropped.space);
  const std::lock_guard lock(mutex_);
  dropped_.erase(std::ranges::find(dropped_, dropped));
  if (!dropped.whole || dropped.items_only) return;
  std::erase_if(dropped_, [&](const DroppedSpace& other) { return other.space == dropped.space; });
  garbage_.erase(dropped.space);
  if (has_failed) references_[dropped.space] = 0;  // it is not empty: as if somebody had allocated it
}

std::vector<std::pair<SpaceId, SpaceId>> ItemStore::empty_spaces() const {
  std::lock_guard writing(write_mutex_);
  std::vector<SpaceId> used{SpaceId(0), SpaceId(next_space_)};
  {
    std::lock_guard lock(mutex_);
    for (const auto& [space, count] : references_) used.push_back(space);
    for (const DroppedSpace& dropped : dropped_) used.push_back(dropped.space);
  }
  std::sort(used.begin(), used.end());
  std::vector<std::pair<SpaceId, SpaceId>> empty;
  for (size_t i = 1; i < used.size(); ++i) {
    const SpaceId next(used[i - 1].value + 1);
    if (next < used[i]) empty.emplace_back(next, used[i]);
  }
  return empty;
}

Result<std::vector<model::KeyRange>> ItemStore::prepare_deletion(const DroppedSpace& dropped) {
  std::unique_lock writing(write_mutex_);
  auto unused = unused_ranges(dropped);
  writing.unlock();
  if (!unused) return unused;
  if (auto written = write_back(); !written) return Failure(std::move(written.error()));
  return unused;
}

Result<bool> ItemStore::delete_some(const DroppedSpace& dropped, size_t rows_max) {
  Deletion& deletion = deletions_[dropped.space];
  DeletionStep step{.batch = StripedBatch(engine_->stripes()), .has_discarded = deletion.has_discarded};
  auto prepared = prepare_deletion(dropped);
  if (!prepared) return Failure(std::move(prepared.error()));
  step.unused = std::move(*prepared);
  step.position.scope = deletion_scope(dropped, step.unused);
  if (deletion.planned_scope != step.position.scope) {  // More rows are unused now, and their discard comes first.
    deletion.planned_scope.reset();
    return true;
  }
  const bool resumes = deletion.position.resumes(step.position.scope);
  if (resumes) step.position = deletion.position;
  auto found = dropped.whole ? find_in_space(dropped, rows_max, step) : find_strays(dropped.space, rows_max, step);
  if (!found) return Failure(std::move(found.error()));
  const bool more = !step.position.key.empty();
  if (step.bytes == 0 && !more && !resumes && (!dropped.whole || dropped.items_only)) return false;
  // The markers take room, and may force a flush.
  lacks_room_ = step.bytes != 0 && engine_->spare_bytes() == 0;
  if (lacks_room_) return true;

  const std::lock_guard writing(write_mutex_);
  auto unused = unused_ranges(dropped);
  if (!unused) return Failure(std::move(unused.error()));
  if (*unused != step.unused) return true;  // The partitions of the space have changed meanwhile.
  if (auto written = write_deletions(dropped, step); !written) return Failure(std::move(written.error()));
  deletion.position = std::move(step.position);
  return more;
}

// Requires write_mutex_.
Result<void> ItemStore::write_deletions(const DroppedSpace& dropped, DeletionStep& step) {
  const SpaceId space = dropped.space;
  uint64_t& deleted_bytes = deletions_[space].deleted_bytes;
  const bool had_fences = deleted_bytes >= kFencedBytesMin;
  deleted_bytes += step.bytes;
  if (!had_fences && deleted_bytes >= kFencedBytesMin) {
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

Result<void> ItemStore::find_in_space(const DroppedSpace& dropped, size_t rows_max, DeletionStep& step) const {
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

// Which items of the space belong to none of those that have it, in order. Nothing where it is dropped as a whole, or nobody has it
// any more. Requires write_mutex_.
Result<std::vector<model::KeyRange>> ItemStore::unused_ranges(const DroppedSpace& dropped) const {
  if (dropped.whole) return std::vector<model::KeyRange>();
  auto holders = holders_of(dropped.space);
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
  std::vector<model::KeyRange> scattered(resume.empty() && !step.has_discarded ? 0 : 1);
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
