// The part that memory for vectors plays in splitting and balancing (rebalance.h). Only the leader of a vector index's partition
// keeps it in memory, so what counts is where the leaders are. Pure.
#pragma once

#include <cstdint>
#include <map>

#include "cluster/metadata/cluster_state.h"
#include "cluster/metadata/sight.h"

namespace stator::cluster {

// What a node with --vector-memory 0 reports, because 0 stands for a limit that is not known.
inline constexpr uint64_t kNoVectorMemory = 1;

// Returns the partition's table if that holds a vector index, and otherwise null.
const model::Table* vector_table_of(const ClusterState& state, model::PartitionId partition);

// Whether a partition with so many entries should split, so that several nodes can share it. `memory_bytes` is its leader's.
bool outgrows_vector_memory(const ClusterState& state, model::PartitionId partition, uint64_t entries, uint64_t memory_bytes);

// How much of each node's memory the partitions need that it is to lead. A node whose memory is not known counts as empty, but is
// not chosen to relieve another.
class VectorLoads {
 public:
  VectorLoads(const ClusterState& state, const Sight& sight);

  // An estimate of the memory that the partition's leader needs, which a new leader has to load. Zero for other tables.
  uint64_t bytes_of(model::PartitionId partition) const;
  // Whether the node could lead the partition too, without needing relief.
  bool has_room(model::NodeId node, model::PartitionId partition) const;
  // By what share of its memory the fuller of two nodes gets emptier if the leadership moves. Zero if `from` needs no relief, or
  // if the gain is not worth a move.
  double relief(model::PartitionId partition, model::NodeId from, model::NodeId to) const;
  // Counts a leadership that a step gives to the node.
  void add(model::NodeId node, model::PartitionId partition);

 private:
  struct Load {
    uint64_t memory_bytes = 0;
    uint64_t needed_bytes = 0;
    double share_of(uint64_t bytes) const { return static_cast<double>(bytes) / static_cast<double>(memory_bytes); }
  };

  std::map<model::PartitionId, uint64_t> partitions_;
  std::map<model::NodeId, Load> nodes_;
};

}  // namespace stator::cluster
