// AwakeReplicas: the replicas of a node that need Raft's ticks. Most rest (docs/internals/protocols.md, protocol 15), and
// there may be tens of thousands of them, a hundred times a second. Any thread.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "actors/partition/partition_port.h"

namespace stator::actors {

class AwakeReplicas {
 public:
  // It says that it is awake: port->awake is true.
  void add(const std::shared_ptr<PartitionPort>& port) {
    if (port->ticked.exchange(true)) return;
    std::lock_guard lock(mutex_);
    ports_.push_back(port);
  }

  void clear() {
    std::lock_guard lock(mutex_);
    ports_.clear();
  }

  // Time has passed. Those that rest by now are left out from here on.
  void tick() {
    std::lock_guard lock(mutex_);
    std::erase_if(ports_, [](const std::shared_ptr<PartitionPort>& port) {
      if (!port->awake) {
        port->ticked = false;
        // It may have woken between the two, and found itself in here still.
        if (!port->awake || port->ticked.exchange(true)) return true;
      }
      port->mailbox().push(Tick{});
      return false;
    });
  }

 private:
  std::mutex mutex_;
  std::vector<std::shared_ptr<PartitionPort>> ports_;  // by mutex_
};

}  // namespace stator::actors
