// The median of what peers' clocks show.
#include "cluster/metadata/clock_watch.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace stator::cluster {

void PeerClock::heard(int64_t peer_wall, int64_t steady) {
  const int64_t distance = peer_wall - steady;
  if (since_ && steady - *since_ < kClockHeardMicros) {
    newest_ = std::max(newest_, distance);
    return;
  }
  // Also after a long silence: a process that was paused first reads the heartbeats that have waited for it.
  previous_ = since_ ? newest_ : distance;
  newest_ = distance;
  since_ = steady;
}

ClockWatch::ClockWatch(std::vector<int64_t> distances) : distances_(std::move(distances)) { std::ranges::sort(distances_); }

ClockWatch::Span ClockWatch::middle() const {
  return {distances_[(distances_.size() - 1) / 2], distances_[distances_.size() / 2]};
}

bool ClockWatch::is_too_far(int64_t own_wall, int64_t steady) const {
  if (distances_.empty()) return false;
  const Span right = middle();
  const int64_t own = own_wall - steady;
  return own < right.low - kClockDistanceMaxMicros || own > right.high + kClockDistanceMaxMicros;
}

int64_t ClockWatch::right_time(int64_t own_wall, int64_t steady) const {
  return is_too_far(own_wall, steady) ? median_time(own_wall, steady) : own_wall;
}

int64_t ClockWatch::median_time(int64_t own_wall, int64_t steady) const {
  if (distances_.size() < 2) return own_wall;
  const Span right = middle();
  return std::clamp(own_wall - steady, right.low, right.high) + steady;
}

}  // namespace stator::cluster
