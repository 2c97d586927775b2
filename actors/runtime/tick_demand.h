// TickDemand tells the Ticker whether anything needs each tick. On an idle node nothing does, and waking a thread a hundred
// times a second would be its largest cost.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>

#include "os/mutex.h"

namespace stator::actors {

class TickDemand {
 public:
  // Asks for the next tick. Any thread may call it; only the first call after a tick takes the lock.
  void raise() {
    if (raised_.load() || raised_.exchange(true)) return;
    const os::MutexLock lock(mutex_);
    changed_.notify_one();
  }

  // Waits for a demand until `deadline`. The demand lasts until clear().
  bool wait_until(std::chrono::steady_clock::time_point deadline) {
    os::MutexLock lock(mutex_);
    return changed_.wait_until(lock, deadline, [this] { return raised_.load(); });
  }
  void clear() { raised_ = false; }

 private:
  std::atomic<bool> raised_{true};
  os::Mutex mutex_;  // orders a notification after the check of raised_
  std::condition_variable changed_;
};

}  // namespace stator::actors
