// OpenSnapshots: which snapshots of a store are open, so that rows are freed only after their last reader has ended.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "os/mutex.h"

namespace stator::storage {

// Whole keys, with space and kind. `to` is not included.
struct StoredRange {
  std::string from;
  std::string to;
};

// True while the freeing of disk space waits for a snapshot. Its holder should then give it up, unless it is making progress.
using SnapshotIsAwaited = std::shared_ptr<const std::atomic<bool>>;

// Thread-safe.
class OpenSnapshots {
  struct LongUse {
    std::string holder;
    std::vector<StoredRange> ranges;
    std::shared_ptr<std::atomic<bool>> is_awaited = std::make_shared<std::atomic<bool>>(false);
  };
  struct Entry {
    uint64_t number = 0;
    std::optional<LongUse> long_use;  // Without it, the snapshot may read any row.
  };

 public:
  using Id = std::list<Entry>::iterator;

  Id open() {
    const os::MutexLock lock(mutex_);
    return entries_.insert(entries_.end(), {next_number_++, std::nullopt});
  }
  void close(Id id) {
    const os::MutexLock lock(mutex_);
    if (id->long_use) *id->long_use->is_awaited = false;
    entries_.erase(id);
  }
  // Announces that the snapshot stays open for long, and reads only these ranges. Operators see `holder`.
  SnapshotIsAwaited keep_for(Id id, std::string holder, std::vector<StoredRange> ranges) {
    const os::MutexLock lock(mutex_);
    id->long_use = LongUse{std::move(holder), std::move(ranges)};
    return id->long_use->is_awaited;
  }
  bool has_any_kept() const {
    const os::MutexLock lock(mutex_);
    return std::ranges::any_of(entries_, [](const Entry& entry) { return entry.long_use.has_value(); });
  }

  // The snapshots that are open now have smaller numbers, and all later ones do not.
  uint64_t next_number() const {
    const os::MutexLock lock(mutex_);
    return next_number_;
  }
  bool has_any_before(uint64_t number) const {
    const os::MutexLock lock(mutex_);
    return !entries_.empty() && entries_.front().number < number;
  }
  // These tell the snapshots before `number` that they are awaited. They return the holder of the oldest, or "" if there is none.
  std::string await_all_before(uint64_t number) {
    return await_before(number, [](const LongUse&) { return true; });
  }
  std::string await_readers_before(uint64_t number, std::span<const StoredRange> ranges) {
    const auto is_wanted = [ranges](const StoredRange& read) {
      return std::ranges::any_of(ranges, [&](const StoredRange& range) { return read.from < range.to && range.from < read.to; });
    };
    return await_before(number, [&](const LongUse& use) { return std::ranges::any_of(use.ranges, is_wanted); });
  }

 private:
  template <class Predicate>
  std::string await_before(uint64_t number, const Predicate& matters) {
    std::string holder;
    const os::MutexLock lock(mutex_);
    for (const Entry& entry : entries_) {
      if (entry.number >= number || (entry.long_use && !matters(*entry.long_use))) continue;
      if (entry.long_use) *entry.long_use->is_awaited = true;
      if (holder.empty()) holder = entry.long_use ? entry.long_use->holder : "a read that has not ended";
    }
    return holder;
  }

  mutable os::Mutex mutex_;
  std::list<Entry> entries_ GUARDED_BY(mutex_);  // the oldest first
  uint64_t next_number_ GUARDED_BY(mutex_) = 0;
};

}  // namespace stator::storage
