// Spreads the work of busy nodes to nodes that have spare capacity (docs/internals/load.md): by passing on leaderships, by moving
// replicas, and by splitting partitions that are too busy to be moved whole. Each move leaves its target with clearly less work
// than its source had, so under a steady load the plan comes to rest. Pure.
#pragma once

#include <functional>
#include <vector>

#include "cluster/log/metadata_command.h"
#include "cluster/metadata/load_map.h"
#include "cluster/metadata/rebalance.h"

namespace stator::cluster {

// What the rest of the planner allows (rebalance.h).
struct SpreadRules {
  // Nothing is under way in the partition.
  std::function<bool(const Partition&)> is_ready;
  std::function<bool(const Partition&, model::NodeId to)> may_lead;
  std::function<bool(const Partition&, const ReplicaPlace& from, model::NodeId to)> may_move;
  std::function<bool(const Partition&)> may_split;
};

// REQUIRES: the partition's leader has reported.
bool may_split_for_load(const ClusterState& state, const Sight& sight, const Partition& partition);

// Returns commands that involve each node and each partition in one change at most.
std::vector<MetadataCommand> spread_load(const LoadMap& loads, const SpreadRules& rules);

}  // namespace stator::cluster
