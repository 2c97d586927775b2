// Holds back new replicas for which this node's disk has no room. The planner checks that for its moves, but a node with a new
// data folder gets all its replicas back at once. Snapshots stop by themselves when the disk fills; a copy that replays the
// leader's log cannot, because a replica must not refuse entries.
#pragma once

#include <vector>

#include "actors/metadata/cluster_view.h"
#include "actors/node/node_storage.h"

namespace stator::actors {

// Removes those replicas from `opening`, and returns their partitions. A replica that has stored anything is never held back.
std::vector<model::PartitionId> postpone_copies_without_room(const ClusterView& view, const NodeStorage& storage,
                                                             HeldReplicas::Opening& opening);

}  // namespace stator::actors
