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
  std::vector<std::shared_ptr<ReplicaPort>> woken;
  woken_.take(woken);
  for (std::shared_ptr<ReplicaPort>& port : woken) {
    if (listed_.insert(port.get()).second) ports_.push_back({std::move(port)});
  }
  std::erase_if(ports_, [this](const Ticked& one) { return !one.port->is_awake() && listed_.erase(one.port.get()) != 0; });
  const bool is_heartbeat = ++ticks_ % kSteadyTicks == 0;
  const int64_t recent_ms = steady_millis() - kSteadyContactTicks * interval.count();
  for (Ticked& one : ports_) {
    // A replica that has just lost its leader drops what it is owed, or all its peers would campaign at the same moment.
    one.owed_ticks = one.port->leader() != 0 ? one.owed_ticks + 1 : 1;
    // A steady replica needs ticks for heartbeats only, and gets several at once.
    if (is_heartbeat || !one.port->is_steady(recent_ms)) one.port->mailbox()->push(Tick{std::exchange(one.owed_ticks, 0)});
  }
}

}  // namespace stator::actors
