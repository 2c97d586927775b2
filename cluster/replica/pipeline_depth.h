// PipelineDepth decides how many of a leader's log entries, or of its rounds of read confirmation, may be under way at once.
//
// Overlapping them hides the distance to the followers. But each one costs CPU time, so a busy node does better with few large
// ones. As in TCP Vegas, the shortest recent round trip stands for the distance, and the rest of the average for waiting in
// queues. The depth is the average divided by that waiting, which is 1 once queues take more than half of the time. It affects
// only speed, so a clock that jumps does no harm. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace stator::cluster {

class PipelineDepth {
 public:
  static constexpr uint32_t kMax = 32;
  // The shortest round trip is forgotten after one to two such periods, since the nearest follower may have gone.
  static constexpr uint64_t kPeriodMicros = 10'000'000;

  uint32_t get() const { return depth_; }

  // Takes the numbers of the newest entry or round that has begun, and of the newest that has finished. One is timed at a time.
  void observe(uint64_t begun, uint64_t finished, uint64_t now_micros) {
    if (timed_ != 0 && finished >= timed_) {
      if (now_micros > timed_since_) add_sample(now_micros - timed_since_, now_micros);
      timed_ = 0;
    }
    if (timed_ == 0 && begun > std::max(begun_, finished)) {
      timed_ = begun;
      timed_since_ = now_micros;
    }
    begun_ = begun;
  }

 private:
  void add_sample(uint64_t micros, uint64_t now_micros) {
    if (const uint64_t period = now_micros / kPeriodMicros; period != period_) {
      period_ = period;
      shortest_before_ = shortest_;
      shortest_ = UINT64_MAX;
    }
    shortest_ = std::min(shortest_, micros);
    // A single stall must not close the pipeline for many round trips.
    average_ = average_ == 0 ? micros : (7 * average_ + std::min(micros, 2 * average_) + 7) / 8;
    const uint64_t waiting = average_ - std::min({average_, shortest_, shortest_before_});
    // It rises in steps, because the first samples cannot tell distance from waiting.
    const uint32_t ceiling = std::min(2 * depth_, kMax);
    depth_ = static_cast<uint32_t>(std::clamp<uint64_t>(average_ / (waiting + 1), 1, ceiling));
  }

  uint64_t begun_ = 0;
  uint64_t timed_ = 0;  // 0 if none is being timed
  uint64_t timed_since_ = 0;
  uint64_t period_ = 0;
  uint64_t shortest_ = UINT64_MAX;
  uint64_t shortest_before_ = UINT64_MAX;
  uint64_t average_ = 0;
  uint32_t depth_ = 1;
};

}  // namespace stator::cluster
