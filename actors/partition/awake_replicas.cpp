// Which replicas get each of Raft's ticks, and which get several at once.
#include "actors/partition/awake_replicas.h"

#include <utility>

#include "actors/runtime/clock.h"

namespace stator::actors {
namespace {

// Raft's heartbeat interval. All leaders of a node then send their heartbeats in the same pass, and hence in one frame.
constexpr uint32_t kSteadyTicks = 5;
// Half of the shortest election timeout. Elections need single ticks, since their timeouts must differ between replicas.
constexpr int64_t kSteadyContactTicks = 15;

}  // namespace

void AwakeReplicas::tick(std::chrono::milliseconds interval) {
  std::vector<std::shared_ptr<PartitionPort>> woken;
  woken_.take(woken);
  for (std::shared_ptr<PartitionPort>& port : woken) ports_.push_back({std::move(port)});
  std::erase_if(ports_, [](const Ticked& one) {
    if (one.port->is_awake()) return false;
    one.port->exchange_ticked(false);
    // It may have woken between the two, and found itself in here still.
    return !one.port->is_awake() || one.port->exchange_ticked(true);
  });
  ++ticks_;
  recent_millis_ = steady_millis() - kSteadyContactTicks * interval.count();
  for (Ticked& one : ports_) {
    const uint32_t due = due_ticks(one.owed_ticks, one.port->is_steady(recent_millis_), one.port->leader() != 0);
    if (due != 0) one.port->mailbox().push(Tick{due});
  }
}

uint32_t AwakeReplicas::due_ticks(uint32_t& owed, bool steady, bool has_leader) const {
  // A replica that has just lost its leader drops what it is owed, or all its peers would campaign at the same moment.
  owed = has_leader ? owed + 1 : 1;
  return steady && ticks_ % kSteadyTicks != 0 ? 0 : std::exchange(owed, 0);
}

}  // namespace stator::actors
