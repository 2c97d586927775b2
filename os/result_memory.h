// ResultMemory: the memory of the results that one request has gathered so far, from this node's partitions and from other
// nodes. Thread-safe, because the parts of a request run in parallel.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>

#include "os/memory_budget.h"
#include "os/mutex.h"

namespace stator::os {

// All calls for one request pass the same budget.
class ResultMemory {
 public:
  // Smaller results are not worth a lock and a shared counter.
  static constexpr uint64_t kUncountedBytes = 2048;

  // Sets room aside for results that are yet to be read. False if there is none.
  bool reserve(const std::shared_ptr<MemoryBudget>& budget, uint64_t bytes) {
    const MutexLock lock(mutex_);
    return cover(budget, charge_.bytes() + bytes, false);
  }
  // Counts a result, against the reservation as far as that goes. False if there is no room and it is not `required`.
  bool hold(const std::shared_ptr<MemoryBudget>& budget, uint64_t bytes, bool required = false) {
    if (bytes <= kUncountedBytes) return true;
    const MutexLock lock(mutex_);
    if (!cover(budget, held_bytes_ + bytes, required)) return false;
    held_bytes_ += bytes;
    return true;
  }
  // The request has its response, which is counted by whoever sends it.
  void release() {
    if (!is_charged_.load(std::memory_order_acquire)) return;
    const MutexLock lock(mutex_);
    charge_.release();
    held_bytes_ = 0;
  }

 private:
  bool cover(const std::shared_ptr<MemoryBudget>& budget, uint64_t total, bool required) REQUIRES(mutex_) {
    if (!charge_.budget()) charge_ = MemoryCharge(budget);
    is_charged_.store(true, std::memory_order_release);
    const uint64_t more = total - std::min(total, charge_.bytes());
    if (required) charge_.grow(more);
    return required || charge_.try_grow_or_alone(more);
  }

  std::atomic<bool> is_charged_{false};  // spares most responses the lock
  Mutex mutex_;
  MemoryCharge charge_ GUARDED_BY(mutex_);
  uint64_t held_bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace stator::os
