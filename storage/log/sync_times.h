// SyncTimes: when the syncs of one writer began and ended. Unlike a histogram of durations, it also shows a sync that never ends.
#pragma once

#include <algorithm>
#include <chrono>

namespace stator::storage {

struct SyncTimes {
  using Clock = std::chrono::steady_clock;

  void begin(Clock::time_point now) {
    began = now;
    running = true;
  }
  void end(Clock::time_point now) {
    ended = now;
    last = now - began;
    running = false;
  }
  // True if a sync is running, or has ended since then.
  bool active_since(Clock::time_point time) const { return running || ended >= time; }
  // The duration of the last sync, or of the running one if that has already taken longer.
  Clock::duration latest(Clock::time_point now) const { return running ? std::max(last, now - began) : last; }

  Clock::time_point began = Clock::time_point::min();
  Clock::time_point ended = Clock::time_point::min();
  Clock::duration last{};
  bool running = false;
};

}  // namespace stator::storage
