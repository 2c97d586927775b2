// Retry: waits between the attempts of a thread that may block, with backoff, a deadline and cancellation.
//
//   os::Retry retry({kFirstPause, kPauseMax}, stop, kTimeout);
//   while (!attempt()) {
//     if (!retry.wait()) return failure;
//   }
#pragma once

#include <chrono>
#include <condition_variable>
#include <optional>
#include <stop_token>
#include <utility>

#include "model/backoff.h"
#include "os/mutex.h"

namespace stator::os {

// Sleeps for `time`. Returns false as soon as a stop is requested.
inline bool sleep_for(std::chrono::steady_clock::duration time, const std::stop_token& stop) {
  os::Mutex unshared;  // orders nothing, but a condition variable needs one
  os::MutexLock lock(unshared);
  std::condition_variable_any().wait_for(lock, stop, time, [] { return false; });
  return !stop.stop_requested();
}

class Retry {
 public:
  using Clock = std::chrono::steady_clock;

  // The deadline is `timeout` from now.
  explicit Retry(model::Backoff<> backoff, std::stop_token stop = {}, std::optional<Clock::duration> timeout = {})
      : backoff_(backoff), stop_(std::move(stop)), deadline_(timeout ? Clock::now() + *timeout : Clock::time_point::max()) {}

  // Sleeps until the next attempt is due. Returns false if there is to be none, because a stop is requested or because the pause
  // would reach the deadline.
  bool wait() {
    const auto pause = backoff_.next();
    return Clock::now() + pause < deadline_ && sleep_for(pause, stop_);
  }

  // Starts again from the first pause. The deadline stays.
  void reset() { backoff_.reset(); }
  Clock::time_point deadline() const { return deadline_; }

 private:
  model::Backoff<> backoff_;
  std::stop_token stop_;
  Clock::time_point deadline_;
};

}  // namespace stator::os
