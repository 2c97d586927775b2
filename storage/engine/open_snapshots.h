// OpenSnapshots: which snapshots of a store are open, so that rows are freed only after their last reader has ended.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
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

// Thread-safe.
class OpenSnapshots {
  struct Entry {
    uint64_t number = 0;
    std::optional<std::vector<StoredRange>> ranges;  // without them, it may read any row
  };

 public:
  using Id = std::list<Entry>::iterator;

  Id open() {
    const os::MutexLock lock(mutex_);
    return entries_.insert(entries_.end(), {next_number_++, std::nullopt});
  }
  void close(Id id) {
    const os::MutexLock lock(mutex_);
    entries_.erase(id);
  }
  // From now on, the snapshot delays the discarding of tables only in these ranges.
  void restrict_to(Id id, std::vector<StoredRange> ranges) {
    const os::MutexLock lock(mutex_);
    id->ranges = std::move(ranges);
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
  bool has_reader_before(uint64_t number, std::span<const StoredRange> ranges) const {
    const auto is_wanted = [ranges](const StoredRange& read) {
      return std::ranges::any_of(ranges, [&](const StoredRange& range) { return read.from < range.to && range.from < read.to; });
    };
    const os::MutexLock lock(mutex_);
    return std::ranges::any_of(entries_, [&](const Entry& entry) {
      return entry.number < number && (!entry.ranges || std::ranges::any_of(*entry.ranges, is_wanted));
    });
  }

 private:
  mutable os::Mutex mutex_;
  std::list<Entry> entries_ GUARDED_BY(mutex_);  // the oldest first
  uint64_t next_number_ GUARDED_BY(mutex_) = 0;
};

}  // namespace stator::storage
