// AwakeReplicas: the replicas of a node that need Raft's ticks. Most rest (docs/internals/protocols.md, protocol 15), and
// there may be tens of thousands of them, a hundred times a second. The ticker owns the list.
#pragma once

#include <chrono>
#include <memory>
#include <unordered_set>
#include <vector>

#include "actors/replica/replica_port.h"
#include "actors/runtime/inbox.h"

namespace stator::actors {

class AwakeReplicas {
 public:
  // Any thread, after each time that port->is_awake() has become true.
  void add(std::shared_ptr<ReplicaPort> port) { woken_.push(port); }
  // REQUIRES: the ticker has stopped.
  void clear() {
    woken_.close();
    ports_.clear();
    listed_.clear();
  }

  // `interval` has passed. Those that rest by now are left out from here on.
  void tick(std::chrono::milliseconds interval);
  bool empty() const { return ports_.empty(); }

 private:
  struct Ticked {
    std::shared_ptr<ReplicaPort> port;
    uint32_t owed_ticks = 0;
  };

  Inbox<std::shared_ptr<ReplicaPort>> woken_;
  std::vector<Ticked> ports_;
  std::unordered_set<const ReplicaPort*> listed_;  // those of ports_: one may rest and wake again between two ticks
  uint64_t ticks_ = 0;
};

}  // namespace stator::actors
