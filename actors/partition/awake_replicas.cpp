// Which replicas get each of Raft's ticks, and which get several at once.
#include "actors/partition/awake_replicas.h"

#include "actors/runtime/clock.h"

namespace stator::actors {
namespace {

// Raft's heartbeat interval. All leaders of a node then send their heartbeats in the same pass, and hence in one frame.
constexpr uint32_t kSteadyTicks = 5;
// Half of the shortest election timeout. Elections need single ticks, since their timeouts must differ between replicas.
constexpr int64_t kSteadyContactTicks = 15;

// Whether nothing but heartbeats depends on the replica's next ticks.
bool is_steady(const PartitionPort& port, int64_t recent_ms) {
  if (port.serving) return port.complete;
  return port.lead_term == 0 && port.leader != 0 && port.leader_heard_ms > recent_ms;
}

}  // namespace

void AwakeReplicas::tick(std::chrono::milliseconds interval) {
  std::vector<std::shared_ptr<PartitionPort>> woken;
  woken_.take(woken);
  ports_.insert(ports_.end(), woken.begin(), woken.end());
  const bool steady_are_due = ++ticks_ % kSteadyTicks == 0;
  const int64_t recent_ms = steady_millis() - kSteadyContactTicks * interval.count();
  std::erase_if(ports_, [steady_are_due, recent_ms](const std::shared_ptr<PartitionPort>& port) {
    if (!port->awake) {
      port->ticked = false;
      // It may have woken between the two, and found itself in here still.
      if (!port->awake || port->ticked.exchange(true)) return true;
    }
    if (!is_steady(*port, recent_ms)) {
      port->mailbox().push(Tick{});
    } else if (steady_are_due) {
      port->mailbox().push(Tick{kSteadyTicks});
    }
    return false;
  });
}

}  // namespace stator::actors
