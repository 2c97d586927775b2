// StandstillWatch: pauses the upkeep of all partitions after the process was stopped for a while. Its replicas may still take
// themselves for leaders, and what they would send to an index may be older than the index's tombstones. During the pause they
// receive the state of the others. One thread ticks it; any thread may ask.
#pragma once

#include <atomic>
#include <chrono>

namespace stator::actors {

inline constexpr std::chrono::milliseconds kStoodStill{5000};
inline constexpr std::chrono::milliseconds kStoodStillPause{2000};

class StandstillWatch {
 public:
  using Time = std::chrono::steady_clock::time_point;

  void tick(Time now) {
    if (now > overdue_.load()) resumes_ = now + kStoodStillPause;
    overdue_ = now + kStoodStill;
  }
  bool allows_upkeep(Time now) const { return now <= overdue_.load() && now >= resumes_.load(); }

 private:
  std::atomic<Time> overdue_{Time::max()};
  std::atomic<Time> resumes_{Time{}};
};

}  // namespace stator::actors
