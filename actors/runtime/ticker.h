// Ticker: a thread that calls in a regular interval: the clock of Raft, of parked calls and of all that is done now and then. What
// it calls must be short and must not block.
#pragma once

#include <chrono>
#include <functional>
#include <thread>
#include <utility>

#include "actors/runtime/tick_demand.h"
#include "os/executor.h"
#include "os/once_value.h"
#include "storage/files/thread_name.h"

namespace stator::actors {

inline constexpr std::chrono::milliseconds kTick{10};  // raft::Config's defaults fit it
inline constexpr uint32_t kRestTicks = 100;            // an idle group rests after this
inline constexpr int kIdleTicks = 5;                   // an idle node gets one of so many ticks

class Ticker {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // `tick` is given the time for which it was planned: two of those are at least `interval` apart.
  // With a `demand`, which outlives the ticker, most ticks that nobody has asked for are left out.
  explicit Ticker(std::function<void(Time)> tick, std::chrono::milliseconds interval = kTick, TickDemand* demand = nullptr)
      : tick_(std::move(tick)), interval_(interval), demand_(demand), thread_([this] { run(); }) {}
  ~Ticker() { stop(); }

  void stop() {
    if (stopped_.set(true)) thread_.join();
  }

 private:
  void run() {
    storage::name_this_thread("ticker");
    os::Executor executor("ticker", os::Executor::Backlog::kWhileBusy);
    const os::RunningJob running(executor);
    auto next = std::chrono::steady_clock::now();
    for (;;) {
      // Ticks that were missed (a stopped process) are not made up for: nobody was silent meanwhile but this one.
      next = std::max(next + interval_, std::chrono::steady_clock::now());
      if (demand_ != nullptr) next = skip_unwanted(next);
      if ((std::chrono::steady_clock::now() < next ? stopped_.wait_until(next) : stopped_.get()) != nullptr) return;
      if (demand_ != nullptr) demand_->clear();
      os::RunningJob::next();
      tick_(next);
    }
  }

  // Returns the time of the first tick from `next` on that is needed. Idle ticks keep their phase, so that jobs share them.
  Time skip_unwanted(Time next) {
    const auto past_idle_tick = (next.time_since_epoch() / interval_) % kIdleTicks;
    const Time idle_tick = next + (kIdleTicks - past_idle_tick) % kIdleTicks * interval_;
    if (!demand_->wait_until(idle_tick)) return idle_tick;
    for (const Time now = std::chrono::steady_clock::now(); next + interval_ <= now;) next += interval_;
    return next;
  }

  const std::function<void(Time)> tick_;
  const std::chrono::milliseconds interval_;
  TickDemand* const demand_;
  os::OnceValue<bool> stopped_;
  std::thread thread_;
};

}  // namespace stator::actors
