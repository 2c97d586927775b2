// RequestTrace follows a request through a node: it records where the time goes, and whether the client is still there.
// WorkTicket is what a queue needs to know about one piece of that request's work.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include "model/work.h"
#include "os/result_memory.h"

namespace stator::os {

using WorkClock = std::chrono::steady_clock;

// Where a part of a request went. Partition 0 is the metadata group. The node is 0 if none was asked, or there are no others.
struct RequestPlace {
  uint64_t partition = 0;
  uint64_t node = 0;
};

// A request is in one phase at a time, so even one that never finishes shows where it is stuck. Any thread may call. Updates are
// plain loads and stores, which keeps them cheap: for a request whose parts run in parallel, the times are approximate.
class RequestTrace {
 public:
  using Phase = model::RequestPhase;

  // TCP does not tell a client that has left from one that has only finished sending. The latter is served unless it has to wait
  // for this long.
  static constexpr std::chrono::milliseconds kHalfCloseGrace{1000};

  explicit RequestTrace(WorkClock::time_point start) : start_(start) {}

  WorkClock::time_point start() const { return start_; }
  ResultMemory& results() { return results_; }

  // Returns the microseconds that this adds to the previous phase.
  uint32_t enter(Phase phase, WorkClock::time_point now) {
    const uint32_t since = since_micros_.load(kRelaxed);
    const uint32_t until = std::max(since, age_micros(now));
    add(phase_.load(kRelaxed), until - since);
    since_micros_.store(until, kRelaxed);
    phase_.store(phase, kRelaxed);
    if (is_waiting_.load(kRelaxed)) add_wait(std::chrono::microseconds(until - since));
    is_waiting_.store(false, kRelaxed);
    return until - since;
  }

  // Enters the phase kQueue for a time in which nothing is done for the request. That phase otherwise includes parsing and the
  // like. The wait ends when any part of the request starts, so its parts do not count as waiting for each other.
  void begin_wait(WorkClock::time_point now) {
    is_waiting_.store(false, kRelaxed);
    enter(Phase::kQueue, now);
    is_waiting_.store(true, kRelaxed);
  }
  // The request has waited so long for other work. Only the longest wait is kept, because those of its parts overlap.
  void add_wait(WorkClock::duration time) {
    const uint32_t micros = to_micros(time);
    if (micros > wait_micros_.load(kRelaxed)) wait_micros_.store(micros, kRelaxed);
  }
  std::chrono::microseconds longest_wait() const { return std::chrono::microseconds(wait_micros_.load(kRelaxed)); }

  // Corrects the record: up to `micros` of the time that is counted for `from` were spent in `to`.
  void reassign(Phase from, Phase to, uint32_t micros) {
    std::atomic<uint32_t>& source = micros_[static_cast<size_t>(from)];
    const uint32_t counted = source.load(kRelaxed);
    source.store(counted - std::min(counted, micros), kRelaxed);
    add(to, std::min(counted, micros));
  }

  // Ends the forwarding phase. What the other node does not account for remains forwarding.
  void returned(const model::RequestTimes& remote, WorkClock::time_point now) {
    enter(Phase::kQueue, now);
    for (size_t i = 0; i < model::kRequestPhases; ++i) reassign(Phase::kForwarding, static_cast<Phase>(i), remote.micros[i]);
    add_wait(std::chrono::microseconds(remote.wait_micros));
    if (remote.shed != model::ShedReason::kNone) set_shed(remote.shed);
  }

  model::RequestTimes times(WorkClock::time_point now) const {
    model::RequestTimes times{.wait_micros = wait_micros_.load(kRelaxed), .shed = shed_.load(kRelaxed)};
    for (size_t i = 0; i < model::kRequestPhases; ++i) times.micros[i] = micros_[i].load(kRelaxed);
    const uint32_t since = since_micros_.load(kRelaxed);
    times.micros[static_cast<size_t>(phase_.load(kRelaxed))] += std::max(since, age_micros(now)) - since;
    return times;
  }

  // A fault holds the response back from now on. That counts as time in a queue.
  void delay(WorkClock::time_point now, WorkClock::time_point until) {
    enter(Phase::kQueue, now);
    injected_micros_.store(age_micros(std::max(now, until)) - age_micros(now), kRelaxed);
  }
  uint32_t injected_micros() const { return injected_micros_.load(kRelaxed); }

  // Reports a call to a partition that has taken `elapsed` so far. The trace keeps the place of the longest one.
  void note_call(RequestPlace place, WorkClock::duration elapsed) {
    if (elapsed < longest_call_.load(kRelaxed)) return;
    longest_call_.store(elapsed, kRelaxed);
    place_.store((place.partition + 1) * kPlaceNodes + place.node % kPlaceNodes, kRelaxed);
  }
  std::optional<RequestPlace> place() const {
    const uint64_t packed = place_.load(kRelaxed);
    if (packed == 0) return std::nullopt;
    return RequestPlace{packed / kPlaceNodes - 1, packed % kPlaceNodes};
  }

  void set_shed(model::ShedReason reason) { shed_.store(reason, kRelaxed); }
  void set_client_closed() { client_closed_.store(true, kRelaxed); }
  bool is_abandoned(WorkClock::time_point now) const { return client_closed_.load(kRelaxed) && now - start_ >= kHalfCloseGrace; }

 private:
  static constexpr std::memory_order kRelaxed = std::memory_order_relaxed;
  static constexpr uint64_t kPlaceNodes = uint64_t{1} << 20;

  static uint32_t to_micros(WorkClock::duration time) {
    return static_cast<uint32_t>(std::clamp<int64_t>(time / std::chrono::microseconds(1), 0, UINT32_MAX));
  }
  uint32_t age_micros(WorkClock::time_point now) const { return to_micros(now - start_); }
  void add(Phase phase, uint32_t micros) {
    std::atomic<uint32_t>& sum = micros_[static_cast<size_t>(phase)];
    sum.store(sum.load(kRelaxed) + micros, kRelaxed);
  }

  const WorkClock::time_point start_;
  std::atomic<WorkClock::duration> longest_call_{WorkClock::duration::zero()};
  std::atomic<uint64_t> place_{0};  // one word, so that parallel calls never pair a partition with another one's node
  std::array<std::atomic<uint32_t>, model::kRequestPhases> micros_{};
  std::atomic<uint32_t> since_micros_{0};  // the request's age when the current phase began
  std::atomic<uint32_t> injected_micros_{0};
  std::atomic<uint32_t> wait_micros_{0};
  std::atomic<bool> is_waiting_{false};
  std::atomic<Phase> phase_{Phase::kQueue};
  std::atomic<model::ShedReason> shed_{model::ShedReason::kNone};
  std::atomic<bool> client_closed_{false};
  ResultMemory results_;
};

struct WorkTicket {
  static constexpr WorkClock::time_point kNoDeadline = WorkClock::time_point::max();

  model::WorkClass work = model::WorkClass::kPage;
  uint64_t table = 0;                            // its id. The node's own work has 0, and takes turns like one more table
  WorkClock::time_point deadline = kNoDeadline;  // work without one is never dropped
  std::shared_ptr<RequestTrace> trace = nullptr;

  // Returns kNone while somebody waits for the result.
  model::ShedReason reason_to_drop(WorkClock::time_point now) const {
    if (deadline == kNoDeadline) return model::ShedReason::kNone;
    if (now >= deadline) return model::ShedReason::kExpired;
    return trace && trace->is_abandoned(now) ? model::ShedReason::kAbandoned : model::ShedReason::kNone;
  }
  void enter(model::RequestPhase phase, WorkClock::time_point now) const {
    if (trace) trace->enter(phase, now);
  }
  void begin_wait(WorkClock::time_point now) const {
    if (trace) trace->begin_wait(now);
  }
};

}  // namespace stator::os
