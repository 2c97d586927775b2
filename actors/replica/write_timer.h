// WriteTimer divides the time that writes spend in a replica between the disk and replication. The two overlap, so a write's disk
// time is the time in which its replica was waiting for a sync or a row, and replication is the rest. Belongs to a ReplicaDriver.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "os/request_trace.h"

namespace stator::actors {

class WriteTimer {
 public:
  struct Watch {
    std::shared_ptr<os::RequestTrace> trace;
    os::WorkClock::duration counted{};  // the value of correction() that the trace has been given
    os::WorkClock::time_point arrival{};
  };

  explicit WriteTimer(bool has_peers) : has_peers_(has_peers) {}

  // All writes of a turn share one reading of the clock.
  void begin_turn(os::WorkClock::time_point now) {
    (loading_ || awaited_sync_ != 0 ? disk_busy_ : disk_idle_) += now - now_;
    now_ = now;
  }
  os::WorkClock::time_point now() const { return now_; }

  void set_loading(bool loading) { loading_ = loading; }
  void sync_started(uint64_t id) { awaited_sync_ = id; }
  void sync_finished(uint64_t id) {
    if (id >= awaited_sync_) awaited_sync_ = 0;
  }

  Watch watch(std::shared_ptr<os::RequestTrace> trace) const {
    if (trace) trace->enter(assumed_phase(), now_);
    return {std::move(trace), correction(), now_};
  }
  // Brings the trace up to date. A write that never finishes needs this now and then, to show where it is stuck.
  void update(Watch& watch) const {
    if (!watch.trace) return;
    // The writes of a batch share their trace, which must not be corrected once for each of them.
    const int64_t added = watch.trace->enter(assumed_phase(), now_);
    const int64_t micros = (correction() - std::exchange(watch.counted, correction())) / std::chrono::microseconds(1);
    const Phase actual = has_peers_ ? Phase::kDisk : Phase::kQueue;
    watch.trace->reassign(assumed_phase(), actual, static_cast<uint32_t>(std::min(added, micros)));
  }
  bool take_due_update() {
    if (now_ < next_update_) return false;
    next_update_ = now_ + kUpdateInterval;
    return true;
  }

 private:
  using Phase = model::RequestPhase;
  static constexpr std::chrono::milliseconds kUpdateInterval{250};

  // A single process replicates nothing: while its disk is idle, a write waits for a lock or for its turn.
  Phase assumed_phase() const { return has_peers_ ? Phase::kReplication : Phase::kDisk; }
  os::WorkClock::duration correction() const { return has_peers_ ? disk_busy_ : disk_idle_; }

  const bool has_peers_;
  os::WorkClock::time_point now_;
  os::WorkClock::time_point next_update_;
  os::WorkClock::duration disk_busy_{};
  os::WorkClock::duration disk_idle_{};
  uint64_t awaited_sync_ = 0;
  bool loading_ = false;
};

}  // namespace stator::actors
