// Idle consumers poll at the same moments on all nodes. A read keeps its Raft group awake for a second, so polls at unrelated
// times would never let the nodes rest. Clocks that disagree cost only CPU time.
#pragma once

#include <chrono>

#include "os/wall_clock.h"

namespace stator::consumers {

inline constexpr std::chrono::seconds kIdleRound{3};

// The result is positive, and at most kIdleRound.
inline std::chrono::steady_clock::duration time_to_idle_round() {
  return kIdleRound - os::system_clock_now().time_since_epoch() % kIdleRound;
}

}  // namespace stator::consumers
