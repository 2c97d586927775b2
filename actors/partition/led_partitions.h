// LedPartitions: the replicas of this node whose actors are in the leader behaviour (partition_actor.h). Jobs for leaders visit
// these and not all replicas. A replica joins and leaves shortly after its role has changed. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "actors/partition/partition_port.h"

namespace stator::actors {

class LedPartitions {
 public:
  void add(const std::shared_ptr<PartitionPort>& port) {
    const std::lock_guard lock(mutex_);
    ports_[port->partition()] = port;
  }
  void remove(model::PartitionId partition) {
    const std::lock_guard lock(mutex_);
    ports_.erase(partition);
  }
  // Those that serve: they have applied all that earlier leaders committed.
  std::vector<std::shared_ptr<PartitionPort>> serving() const {
    std::vector<std::shared_ptr<PartitionPort>> ports;
    const std::lock_guard lock(mutex_);
    for (const auto& [id, port] : ports_) {
      if (port->serving && !port->dropped) ports.push_back(port);
    }
    return ports;
  }

 private:
  mutable std::mutex mutex_;
  std::map<model::PartitionId, std::shared_ptr<PartitionPort>> ports_;  // protected by mutex_
};

}  // namespace stator::actors
