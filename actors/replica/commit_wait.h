// CommitWait finds how long a leader's entries wait for other work in the syncs and queues of all replicas. A distant zone or a
// slow disk is not the fault of that work, so only the time beyond twice a quick commit counts. It times one entry after another,
// and skips those that overlap. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "raft/entry.h"

namespace stator::actors {

class CommitWait {
 public:
  using Clock = std::chrono::steady_clock;

  // While this is true, proposed() ignores its arguments.
  bool is_timing() const { return timed_index_ != 0; }

  // The entries up to `index`, which have `bytes` together, go to the logs now.
  void proposed(raft::Index index, uint64_t bytes, Clock::time_point now) {
    if (is_timing()) return;
    timed_index_ = index;
    began_ = now;
    own_time_ = std::chrono::microseconds(bytes / kBytesPerMicro);
  }

  void committed(raft::Index index, Clock::time_point now) {
    if (timed_index_ == 0 || index < timed_index_) return;
    timed_index_ = 0;
    ended_ = now;
    const Clock::duration took = now - began_;
    if (quick_ == Clock::duration::zero()) quick_ = took;
    latest_ = std::max(took - own_time_ - 2 * quick_, Clock::duration::zero());
    if (now < next_estimate_) return;
    // The estimate falls quickly and rises slowly, so background work is slowed down long before its delays could pass for
    // normal.
    next_estimate_ = now + kEstimatePeriod;
    quick_ += std::min((took - quick_) / 8, quick_ / 64);
  }

  // The wait of the last timed entry, unless that was committed before `arrival`. A write whose condition fails has no entry, and
  // must not inherit the wait of an earlier one.
  Clock::duration since(Clock::time_point arrival) const { return ended_ > arrival ? latest_ : Clock::duration::zero(); }

 private:
  static constexpr uint64_t kBytesPerMicro = 32;  // a slow disk or network takes this long for the entries themselves
  static constexpr std::chrono::milliseconds kEstimatePeriod{100};

  raft::Index timed_index_ = 0;
  Clock::time_point began_;
  Clock::time_point ended_;
  Clock::duration own_time_{};
  Clock::duration quick_{};
  Clock::time_point next_estimate_;
  Clock::duration latest_{};
};

}  // namespace stator::actors
