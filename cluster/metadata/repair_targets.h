// Which replicas have to go to another node, where they may go, and how much disk space is missing for that. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/metadata/rebalance.h"

namespace stator::cluster {

// The partition's replicas in the zone, except for `without` and those that are moving away.
size_t replicas_in_zone(const ClusterState& state, const Partition& partition, const std::string& zone,
                        const ReplicaPlace* without);

// The zones that hold several replicas of some partition, and so cannot be lost.
std::set<std::string> crowded_zones(const ClusterState& state);

// A replica whose node is dead or being decommissioned, or has run out of space before the copy was complete. Null if there is
// none.
const ReplicaPlace* displaced_replica(const ClusterState& state, const Sight& sight, const Partition& partition);

// The running nodes that may take the place of `from` if they have room. With a null `from`, the partition gets a further
// replica. A replica that still works waits for a node in a suitable zone, since moving it elsewhere would lower the fault
// tolerance.
std::vector<model::NodeId> repair_targets(const ClusterState& state, const Sight& sight, const Partition& partition,
                                          const ReplicaPlace* from);

struct MissingSpace {
  size_t replicas = 0;                      // that are needed and fit nowhere
  std::map<model::NodeId, uint64_t> bytes;  // they would fit if these nodes had so much more

  // Empty if nothing is missing.
  std::string text() const;
};
MissingSpace find_missing_space(const ClusterState& state, const Sight& sight);

// Why the replicas of a node that is being decommissioned cannot all move now. Empty if they can.
std::string why_replicas_stay(const ClusterState& state, const Sight& sight, model::NodeId node);

}  // namespace stator::cluster
