// SuspendedRetries: how far the failing batches of one trigger had come when they gave their memory to other shards. A shard's
// next consumer reads such a batch again, and continues with the same count and schedule. Thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "os/mutex.h"

namespace stator::consumers {

class SuspendedRetries {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // `sequence` is that of the batch's first record.
  void add(const std::string& shard, const std::string& sequence, int64_t failures, Time next_attempt) {
    constexpr size_t kBatchesMax = 10'000;
    const os::MutexLock lock(mutex_);
    if (failures_.size() >= kBatchesMax) {  // forgetting only adds attempts
      failures_.clear();
      next_attempts_.clear();
    }
    failures_[{shard, sequence}] = failures;
    next_attempts_[shard] = std::max(next_attempts_[shard], next_attempt);
  }

  int64_t failures(const std::string& shard, const std::string& sequence) const {
    const os::MutexLock lock(mutex_);
    const auto found = failures_.find({shard, sequence});
    return found == failures_.end() ? 0 : found->second;
  }

  std::chrono::milliseconds time_to_next_attempt(const std::string& shard, Time now) const {
    const os::MutexLock lock(mutex_);
    const auto found = next_attempts_.find(shard);
    if (found == next_attempts_.end() || found->second <= now) return {};
    return std::chrono::ceil<std::chrono::milliseconds>(found->second - now);
  }

 private:
  mutable os::Mutex mutex_;
  std::map<std::pair<std::string, std::string>, int64_t> failures_ GUARDED_BY(mutex_);
  std::map<std::string, Time> next_attempts_ GUARDED_BY(mutex_);
};

}  // namespace stator::consumers
