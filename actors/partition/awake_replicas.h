// AwakeReplicas: the replicas of a node that need Raft's ticks. Most rest (docs/internals/protocols.md, protocol 15), and
// there may be tens of thousands of them, a hundred times a second. The ticker owns the list.
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "actors/partition/partition_port.h"
#include "actors/runtime/inbox.h"

namespace stator::actors {

class AwakeReplicas {
 public:
  // Any thread. REQUIRES: port->is_awake().
  void add(const std::shared_ptr<PartitionPort>& port) {
    if (port->exchange_ticked(true)) return;
    std::shared_ptr<PartitionPort> woken = port;
    woken_.push(woken);
  }
  // REQUIRES: the ticker has stopped.
  void clear() {
    woken_.close();
    ports_.clear();
  }

  // `interval` has passed. Those that rest by now are left out from here on.
  void tick(std::chrono::milliseconds interval);
  bool empty() const { return ports_.empty(); }

  // The ticks to send now to one replica, which is `owed` some. A steady replica needs ticks for heartbeats only, and gets
  // several at once. REQUIRES: one call for the replica after each tick().
  uint32_t due_ticks(uint32_t& owed, bool steady, bool has_leader) const;
  // A follower is steady if it has had a message from its leader after this time.
  int64_t recent_millis() const { return recent_millis_; }

 private:
  struct Ticked {
    std::shared_ptr<PartitionPort> port;
    uint32_t owed_ticks = 0;
  };

  Inbox<std::shared_ptr<PartitionPort>> woken_;
  std::vector<Ticked> ports_;
  uint64_t ticks_ = 0;
  int64_t recent_millis_ = 0;
};

}  // namespace stator::actors
