// Evens out how many partitions each node leads (rebalance.h). Pure.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "cluster/metadata/load_map.h"
#include "cluster/metadata/vector_placement.h"

namespace stator::cluster {

// `counts` has the nodes that may lead. The node that leads the most passes one leadership to the node that leads the fewest,
// through a chain of others if the two share no partition. The next fullest nodes follow, as long as `steps_max` allows.
std::vector<PreferLeader> even_leader_counts(const ClusterState& state, std::map<model::NodeId, size_t> counts,
                                             VectorLoads vectors, const LoadMap& loads, size_t steps_max);

}  // namespace stator::cluster
