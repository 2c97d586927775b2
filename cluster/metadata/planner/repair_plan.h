// Replaces the replicas that have to leave their nodes, and explains to operators why that waits. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "cluster/metadata/placement.h"
#include "cluster/metadata/sight.h"

namespace stator::cluster {

class PlanRules;

// With this many replicas, including those that are moving away, a partition gets no further one.
inline constexpr size_t kRepairPlacesMax = kReplicasPerPartition + 2;

// A replica whose node is dead or being decommissioned, or that has run out of space, during its copy or later. Null if there
// is none.
const ReplicaPlace* displaced_replica(const ClusterState& state, const Sight& sight, const Partition& partition);

// Replaces displaced replicas, and adds those that a partition lacks because the cluster was smaller.
void plan_repairs(PlanRules& rules);

struct MissingSpace {
  size_t replicas = 0;                      // that are needed and fit nowhere
  std::map<model::NodeId, uint64_t> bytes;  // they would fit if these nodes had so much more

  // Empty if nothing is missing.
  std::string text() const;
};
MissingSpace find_missing_space(const ClusterState& state, const Sight& sight);

// Why the replicas of a node that is being decommissioned cannot all move now. Empty if they can.
std::string why_replicas_stay(const ClusterState& state, const Sight& sight, model::NodeId node);
// Whether a replica of the node goes, or will go, to a zone with more replicas of its partition than the node's own.
bool leaves_for_crowded_zone(const ClusterState& state, const Sight& sight, model::NodeId node);

}  // namespace stator::cluster
