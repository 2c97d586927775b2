// Which ids a new node may take: any that no node has ever had. Pure.
//
// No node with an id from Allocated::node upwards was ever removed. When a removal raises that mark, the unused ids below it go
// into a document. Earlier releases store the document without reading it, and merely refuse these ids.
#pragma once

#include <vector>

#include "cluster/metadata/cluster_state.h"

namespace stator::cluster {

bool is_unused_node_id(const ClusterState& state, model::NodeId id);

// Appends the changes that keep the id of a node that is being removed from ever being used again.
void retire_node_id(const ClusterState& state, model::NodeId id, std::vector<MetadataChange>& changes);
// Appends the changes, if any, for the id of a node that is being added.
void take_node_id(const ClusterState& state, model::NodeId id, std::vector<MetadataChange>& changes);

}  // namespace stator::cluster
