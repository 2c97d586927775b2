// The keys of the rows that were written since a vector cache read them. The writer only adds a key here, so it never waits for a
// graph or a search. Thread-safe.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "model/key.h"
#include "os/mutex.h"

namespace stator::storage {

class ChangedKeys {
 public:
  struct Change {
    std::string key;
    uint64_t number = 0;
  };

  // `total` counts the bytes of all lists of the node, and outlives this. Beyond `total_max`, long lists become incomplete.
  ChangedKeys(std::atomic<uint64_t>& total, uint64_t total_max)
      : total_(total), total_max_(std::max<uint64_t>(total_max, kBytesMax)) {}
  ~ChangedKeys() { stop(); }

  // Forgets all keys. The list is complete from start() until stop(), or until it exceeds its bound.
  void start() { reset(true); }
  void stop() { reset(false); }
  bool is_complete() const {
    const os::MutexLock lock(mutex_);
    return complete_;
  }

  // REQUIRES: reads already see the change.
  void add(const std::string& key) {
    const os::MutexLock lock(mutex_);
    if (complete_ && keys_.insert_or_assign(key, ++changes_).second) set_bytes(bytes_ + kKeyOverhead + key.size());
    if (bytes_ > (total_ > total_max_ ? kAssuredBytes : kBytesMax)) complete_ = false;
  }

  std::vector<Change> first(size_t count) const {
    const os::MutexLock lock(mutex_);
    std::vector<Change> changes;
    for (auto at = keys_.begin(); at != keys_.end() && changes.size() < count; ++at) changes.push_back({at->first, at->second});
    return changes;
  }

  // The key stays if its row has changed again.
  void remove(const Change& change) {
    const os::MutexLock lock(mutex_);
    const auto found = keys_.find(change.key);
    if (found == keys_.end() || found->second != change.number) return;
    keys_.erase(found);
    set_bytes(bytes_ - kKeyOverhead - change.key.size());
  }

  // Returns nothing if the list is not complete.
  std::optional<std::vector<std::string>> within(const model::KeyRange& range) const {
    const os::MutexLock lock(mutex_);
    if (!complete_) return std::nullopt;
    std::vector<std::string> keys;
    for (auto at = keys_.lower_bound(range.from); at != keys_.end() && range.contains(at->first); ++at) keys.push_back(at->first);
    return keys;
  }

 private:
  static constexpr size_t kBytesMax = 8 * 1024 * 1024;
  static constexpr size_t kAssuredBytes = size_t{64} * 1024;
  static constexpr size_t kKeyOverhead = 80;

  void reset(bool complete) {
    const os::MutexLock lock(mutex_);
    keys_.clear();
    set_bytes(0);
    complete_ = complete;
  }

  void set_bytes(size_t bytes) REQUIRES(mutex_) {
    total_ += bytes - bytes_;
    bytes_ = bytes;
  }

  std::atomic<uint64_t>& total_;
  const uint64_t total_max_;
  mutable os::Mutex mutex_;
  std::map<std::string, uint64_t> keys_ GUARDED_BY(mutex_);  // to the number of the last change
  uint64_t changes_ GUARDED_BY(mutex_) = 0;
  size_t bytes_ GUARDED_BY(mutex_) = 0;
  bool complete_ GUARDED_BY(mutex_) = false;
};

}  // namespace stator::storage
