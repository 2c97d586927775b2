// Ticker: a thread that calls in a regular interval: the clock of Raft, of parked calls and of all that is done now and then. What
// it calls must be short and must not block.
#pragma once

#include <chrono>
#include <functional>
#include <thread>
#include <utility>

#include "os/once_value.h"
#include "storage/files/thread_name.h"

namespace stator::actors {

inline constexpr std::chrono::milliseconds kTick{10};  // raft::Config's defaults fit it
inline constexpr uint32_t kRestTicks = 100;            // an idle group rests after this

class Ticker {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // `tick` is given the time for which it was planned: two of those are at least `interval` apart.
  explicit Ticker(std::function<void(Time)> tick, std::chrono::milliseconds interval = kTick)
      : tick_(std::move(tick)), interval_(interval), thread_([this] { run(); }) {}
  ~Ticker() { stop(); }

  void stop() {
    if (stopped_.set(true)) thread_.join();
  }

 private:
  void run() {
    storage::name_this_thread("ticker");
    auto next = std::chrono::steady_clock::now();
    for (;;) {
      next += interval_;
      // Ticks that were missed (a stopped process) are not made up for: nobody was silent meanwhile but this one.
      next = std::max(next, std::chrono::steady_clock::now());
      if (stopped_.wait_until(next) != nullptr) return;
      tick_(next);
    }
  }

  const std::function<void(Time)> tick_;
  const std::chrono::milliseconds interval_;
  os::OnceValue<bool> stopped_;
  std::thread thread_;
};

}  // namespace stator::actors
