// HandlerPace observes how long a member's calls of its handler take. The group stores the result, which decides how long a
// restarted node waits for the calls of its earlier process (GroupPlan). Thread-safe; time is given.
#pragma once

#include <chrono>
#include <cstdint>
#include <set>

#include "model/assert.h"
#include "os/mutex.h"

namespace stator::consumers {

class HandlerPace {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds kSlowCall{2};
  static constexpr uint64_t kQuickCallsNeeded = 20;

  void call_began(TimePoint now) {
    const os::MutexLock lock(mutex_);
    running_.insert(now);
  }
  // Returns true if this call has made was_quick() true.
  bool call_ended(TimePoint began, TimePoint now, bool succeeded) {
    const os::MutexLock lock(mutex_);
    const auto call = running_.find(began);
    STATOR_ASSERT(call != running_.end(), "a call ends once");
    running_.erase(call);
    if (now - began < kSlowCall) return succeeded && ++quick_calls_ == kQuickCallsNeeded;
    last_slow_ = now;
    return false;
  }

  bool was_quick() const {
    const os::MutexLock lock(mutex_);
    return quick_calls_ >= kQuickCallsNeeded;
  }
  // Whether a slow call has been running at any time after `since`.
  bool was_slow(TimePoint since, TimePoint now) const {
    const os::MutexLock lock(mutex_);
    return last_slow_ > since || (!running_.empty() && now - *running_.begin() >= kSlowCall);
  }

 private:
  mutable os::Mutex mutex_;
  std::multiset<TimePoint> running_ GUARDED_BY(mutex_);
  TimePoint last_slow_ GUARDED_BY(mutex_) = TimePoint::min();
  uint64_t quick_calls_ GUARDED_BY(mutex_) = 0;
};

}  // namespace stator::consumers
