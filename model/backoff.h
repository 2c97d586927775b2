// Backoff: the pauses between attempts, which double from a first one up to a limit. It reads no clock and does not wait, so
// state machines and event loops can use it. A thread that may block uses it through os/retry.h.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace stator::model {

// `Duration` is a std::chrono::duration, or an integer such as a number of ticks.
template <typename Duration = std::chrono::milliseconds>
class Backoff {
 public:
  // No pause exceeds `max`, not even the first one.
  constexpr Backoff(Duration first, Duration max) : first_(std::min(first, max)), max_(max), next_(first_) {}

  // Returns the pause before the next attempt, and doubles the one after it.
  constexpr Duration next() { return std::exchange(next_, doubled(next_)); }
  constexpr bool at_max() const { return next_ == max_; }
  // Starts again from the first pause, usually after a success.
  constexpr void reset() { next_ = first_; }
  constexpr void skip_to_max() { next_ = max_; }

  // Returns the pause that follows `pauses` earlier ones, for callers that count their attempts anyway.
  constexpr Duration after(uint64_t pauses) const {
    Duration pause = first_;
    for (; pauses > 0 && pause != doubled(pause); --pauses) pause = doubled(pause);
    return pause;
  }

 private:
  constexpr Duration doubled(Duration pause) const { return pause > max_ / 2 ? max_ : pause * 2; }

  Duration first_;
  Duration max_;
  Duration next_;
};

// Returns between half of `pause` and all of it, so that callers that failed together do not all retry together.
constexpr std::chrono::milliseconds with_jitter(std::chrono::milliseconds pause, uint64_t random) {
  const auto choices = static_cast<uint64_t>((pause - pause / 2).count()) + 1;
  return pause / 2 + std::chrono::milliseconds(random % choices);
}

}  // namespace stator::model
