// Adding, cutting and joining the ranges (empty_ranges.h).
#include "storage/engine/empty_ranges.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "model/assert.h"
#include "storage/files/slice.h"

namespace stator::storage {
namespace {

constexpr size_t kEmptyRangeOverhead = 128;  // of memory, roughly
// A joined range holds only from the later of its parts' versions. Readers that began a few writes ago still need the older part.
constexpr uint64_t kVersionsBeforeJoin = 8;

}  // namespace

// clang cannot see that LevelDB calls these within begin_write(), which holds the mutex.
class EmptyRanges::WriteHandler final : public leveldb::WriteBatch::Handler {
 public:
  explicit WriteHandler(EmptyRanges& ranges) : ranges_(ranges) {}
  void Put(const leveldb::Slice& key, const leveldb::Slice&) override NO_THREAD_SAFETY_ANALYSIS { ranges_.cut_out(view(key)); }
  void Delete(const leveldb::Slice& key) override NO_THREAD_SAFETY_ANALYSIS { ranges_.note_deletion(view(key)); }

 private:
  EmptyRanges& ranges_;
};

size_t EmptyRanges::bytes_of(const Ranges::value_type& range) {
  return kEmptyRangeOverhead + range.first.size() + range.second.to.size();
}

EmptyRanges::Ranges::iterator EmptyRanges::containing(std::string_view key) {
  const auto after = ranges_.upper_bound(key);
  return after != ranges_.begin() && key < std::prev(after)->second.to ? std::prev(after) : ranges_.end();
}

void EmptyRanges::insert(std::string from, Range range) {
  if (from >= range.to) return;
  const auto [place, is_new] = ranges_.emplace(std::move(from), std::move(range));
  STATOR_ASSERT(is_new, "empty ranges do not overlap");
  bytes_ += bytes_of(*place);
}

EmptyRanges::Ranges::node_type EmptyRanges::extract(Ranges::iterator range) {
  bytes_ -= bytes_of(*range);
  return ranges_.extract(range);
}

void EmptyRanges::begin_write(const leveldb::WriteBatch& batch) {
  const os::MutexLock lock(mutex_);
  ++version_;
  if (ranges_.empty()) return;
  WriteHandler handler(*this);
  const leveldb::Status read = batch.Iterate(&handler);
  STATOR_ASSERT(read.ok(), "a batch that was built in memory can be read");
  enforce_bound();
}

void EmptyRanges::end_write(bool succeeded) {
  if (!succeeded) clear();  // its deletions did not happen
  const os::MutexLock lock(mutex_);
  ++version_;
}

// Nobody knows on which side the dead entries are. Halving the estimate dissolves a range that is being filled again.
void EmptyRanges::cut_out(std::string_view key) {
  const auto found = containing(key);
  if (found == ranges_.end()) return;
  const auto whole = extract(found);
  Range range = std::move(whole.mapped());
  range.dead_entries /= 2;
  if (range.dead_entries < kEntriesPerSeek) return;
  insert(std::move(whole.key()), {std::string(key), range.since, range.dead_entries});
  insert(std::string(key) + '\0', std::move(range));
}

// An iterator stops only at a row. Without the one just before a range, it would run into that range and through all of it.
void EmptyRanges::note_deletion(std::string_view key) {
  if (const auto found = containing(key); found != ranges_.end()) {
    ++found->second.dead_entries;
  } else if (std::string next = std::string(key) + '\0'; ranges_.contains(next)) {
    insert(std::string(key), {std::move(next), version_ + 1, kEntriesPerSeek});
  }
}

void EmptyRanges::add(std::string_view from, std::string_view to, uint64_t dead_entries, uint64_t version) {
  if (dead_entries < kEntriesPerSeek) return;
  const os::MutexLock lock(mutex_);
  if (version != version_ || version % 2 != 0) return;
  if (const auto known = containing(from); known != ranges_.end()) from = known->second.to;
  for (auto within = ranges_.lower_bound(from); within != ranges_.end() && within->first < to;) extract(within++);
  insert(std::string(from), {std::string(to), version, dead_entries});
  enforce_bound();
}

void EmptyRanges::join_with_following(Ranges::iterator range) {
  for (auto next = std::next(range); next != ranges_.end() && next->first == range->second.to; next = std::next(range)) {
    Range& first = range->second;
    const uint64_t since = std::max(first.since, next->second.since);
    if (first.since != next->second.since && since + kVersionsBeforeJoin > version_) break;
    Range second = std::move(extract(next).mapped());
    bytes_ += second.to.size() - first.to.size();
    first = {std::move(second.to), since, first.dead_entries + second.dead_entries};
  }
}

EmptyRanges::Skip EmptyRanges::skip(std::string& key, uint64_t version) {
  Skip skip;
  if (bytes_ == 0) return skip;
  const os::MutexLock lock(mutex_);
  for (auto range = containing(key); range != ranges_.end(); range = containing(key)) {
    join_with_following(range);
    if (range->second.since > version) break;
    key = range->second.to;
    skip.moved = true;
  }
  if (const auto next = ranges_.upper_bound(key); next != ranges_.end()) skip.next_range = next->first;
  return skip;
}

EmptyRanges::Skip EmptyRanges::skip_backward(std::string& key, uint64_t version) {
  Skip skip;
  if (bytes_ == 0) return skip;
  const os::MutexLock lock(mutex_);
  for (auto range = ranges_.lower_bound(key); range != ranges_.begin();) {
    join_with_following(--range);
    if (range->second.to < key || range->second.since > version) {
      skip.next_range = range->second.to;
      break;
    }
    key = range->first;
    skip.moved = true;
  }
  return skip;
}

// Frees half of the memory at a time, beginning with the ranges that save least.
void EmptyRanges::enforce_bound() {
  if (bytes_ <= kBytesMax) return;
  for (uint64_t limit = 2 * kEntriesPerSeek; bytes_ > kBytesMax / 2; limit *= 2) {
    for (auto next = ranges_.begin(); next != ranges_.end() && bytes_ > kBytesMax / 2;) {
      if (const auto range = next++; range->second.dead_entries < limit) extract(range);
    }
  }
}

void EmptyRanges::clear() {
  const os::MutexLock lock(mutex_);
  ranges_.clear();
  bytes_ = 0;
}

}  // namespace stator::storage
