// What the actors on the request path have in common: how their mailbox wakes them, and which of their turns may be part of a
// pass (turn_pass.h). Only their own source files include this, as it needs CAF's headers.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "actors/replica/turn_pass.h"
#include "actors/replica/turn_queue.h"
#include "actors/runtime/actor_workers.h"
#include "actors/runtime/clock.h"
#include "actors/runtime/protocol.h"
#include "actors/runtime/scheduler.h"
#include "actors/runtime/waker.h"
#include "net/link/link_burst.h"

namespace stator::actors {

template <class Protocol>
class DrainWaker final : public Waker {
 public:
  // An actor whose turns `may_block` runs only on the workers, whoever wakes it.
  DrainWaker(Protocol actor, std::shared_ptr<TurnQueue> workers, bool may_block = false)
      : actor_(std::move(actor)), workers_(std::move(workers)), may_block_(may_block) {}

  void wake() override {
    caf::execution_unit& unit = may_block_ ? *workers_ : TurnPass::unit_for(*workers_);
    actor_->eq_impl(caf::make_message_id(), nullptr, &unit, message::Drain{});
  }
  void end() override { caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown); }

 private:
  const Protocol actor_;
  const std::shared_ptr<TurnQueue> workers_;
  const bool may_block_;
};

// What a handler of Drain returns. For void, CAF would make a response and a promise in each turn, and drop them.
using NoResponse = caf::delegated<void>;

// Part of an actor's state.
class Turns {
 public:
  // Handles a Drain. `turn(may_be_long)` returns false if it has left its input alone because that may take long. A worker then
  // takes the turn, outside any pass.
  template <class Turn>
  NoResponse take(caf::scheduled_actor& self, const Turn& turn) {
    TurnPass* const pass = TurnPass::current();
    const int64_t begin = steady_millis();
    if (pass == nullptr) {
      const os::RunningJob running(actor_workers());
      net::LinkBurst responses;
      const net::LinkBurst::Use use(responses);
      measure(turn, begin, /*may_be_long=*/true);
    } else if (begin < long_until_ms_ || !measure(turn, begin, /*may_be_long=*/false)) {
      pass->leave_to_worker();
      self.eq_impl(caf::make_message_id(), nullptr, pass, message::Drain{});
    }
    return {};
  }

 private:
  // After a long turn, the next ones are expected to be long too: large items stay in the overlay, and clients repeat themselves.
  static constexpr std::chrono::milliseconds kLongTurn{4};
  static constexpr int64_t kStaysLongMillis = 2'000;
  static constexpr int64_t kMeasuredMillis = 200;

  // A turn also seems long when its thread was preempted. The processor time tells them apart, but costs a system call.
  template <class Turn>
  bool measure(const Turn& turn, int64_t begin, bool may_be_long) {
    const bool measures = begin < measured_until_ms_;
    const JobDuration used_before = measures ? thread_cpu_time() : JobDuration{};
    const bool taken = turn(may_be_long);
    const int64_t end = steady_millis();
    const bool seems_long = end - begin >= kLongTurn.count();
    if (seems_long) measured_until_ms_ = end + kMeasuredMillis;
    if (!taken || (seems_long && measures && thread_cpu_time() - used_before >= kLongTurn))
      long_until_ms_ = end + kStaysLongMillis;
    return taken;
  }

  // Both are on the steady clock.
  int64_t long_until_ms_ = 0;      // until then, turns count as long
  int64_t measured_until_ms_ = 0;  // until then, their processor time is measured
};

}  // namespace stator::actors
