// CrashHistory: how often a peer has crashed recently, and so how long it has to run before it gets its leaderships back. Each
// crash of a leader interrupts its partitions, whereas that of a follower costs nothing. Pure; times are in milliseconds of a
// steady clock.
#pragma once

#include <cstdint>

#include "model/backoff.h"

namespace stator::cluster {

inline constexpr int64_t kProbationMillisMin = 3'000;
// The crashes of a node that has run for this long are forgotten.
inline constexpr int64_t kProbationMillisMax = 600'000;
inline constexpr uint32_t kRepeatedCrashes = 3;

class CrashHistory {
 public:
  // Records a report of the peer's process `boot_epoch`. A process has crashed if its last report said that it was `running`.
  void reported(uint64_t boot_epoch, bool running, int64_t now) {
    if (boot_epoch != boot_epoch_) {
      // An orderly restart is how an operator installs the remedy.
      crashes_ = running_ ? crashes_ + 1 : 0;
      boot_epoch_ = boot_epoch;
      started_ = now;
    }
    running_ = running;
    if (now - started_ >= kProbationMillisMax) crashes_ = 0;
  }

  uint32_t crashes() const { return crashes_; }
  bool on_probation(int64_t now) const {
    return crashes_ != 0 &&
           now - started_ < model::Backoff<int64_t>(kProbationMillisMin, kProbationMillisMax).after(crashes_ - 1);
  }
  bool keeps_crashing(int64_t now) const { return crashes_ >= kRepeatedCrashes && on_probation(now); }

 private:
  uint64_t boot_epoch_ = 0;
  bool running_ = false;
  int64_t started_ = 0;
  uint32_t crashes_ = 0;
};

}  // namespace stator::cluster
