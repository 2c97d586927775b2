// LedPartitions: the replicas of this node whose actors are in the leader behaviour (partition_actor.h). Jobs for leaders visit
// these and not all replicas. Thread-safe.
#pragma once

#include <memory>
#include <vector>

#include "actors/partition/partition_port.h"
#include "model/shared_map.h"
#include "os/published.h"

namespace stator::actors {

class LedPartitions {
 public:
  // The replica is listed until the result is destroyed.
  [[nodiscard]] std::shared_ptr<void> add(const std::shared_ptr<PartitionPort>& port) {
    const model::PartitionId id = port->partition();
    ports_.update([&](auto& ports) { ports.insert_or_assign(id, port); });
    return {this, [id](LedPartitions* led) { led->ports_.update([id](auto& ports) { ports.erase(id); }); }};
  }
  size_t size() const { return ports_.get()->size(); }
  // Those that serve: they have applied all that earlier leaders committed.
  std::vector<std::shared_ptr<PartitionPort>> serving() const {
    std::vector<std::shared_ptr<PartitionPort>> ports;
    for (const auto led = ports_.get(); const auto& [id, port] : *led) {
      if (port->is_serving() && !port->is_dropped()) ports.push_back(port);
    }
    return ports;
  }

 private:
  os::Published<model::SharedMap<model::PartitionId, std::shared_ptr<PartitionPort>>> ports_;
};

}  // namespace stator::actors
