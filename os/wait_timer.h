// WaitTimer adds up the time during which a queue had more work than it could start (docs/internals/load.md). It reads the clock
// only when that changes. The queue's lock protects it.
#pragma once

#include <chrono>

namespace stator::os {

class WaitTimer {
 public:
  void set_waiting(bool waiting) {
    if (waiting == waiting_) return;
    const Clock::time_point now = Clock::now();
    if (waiting_) total_ += now - since_;
    waiting_ = waiting;
    since_ = now;
  }
  // Includes a wait that has not ended.
  double seconds() const { return std::chrono::duration<double>(waiting_ ? total_ + (Clock::now() - since_) : total_).count(); }

 private:
  using Clock = std::chrono::steady_clock;

  bool waiting_ = false;
  Clock::time_point since_;
  Clock::duration total_{};
};

}  // namespace stator::os
