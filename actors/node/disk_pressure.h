// What a node does about disks that are filling up, its own and those of its peers (docs/internals/space.md).
#pragma once

#include "actors/metadata/cluster_view.h"
#include "actors/node/node_storage.h"

namespace stator::actors {

// Whether this node or one of its peers reports a full disk.
bool is_any_disk_full(const ClusterView& view);
// Tells each replica of this node how much room a majority of its group has.
void update_majority_room(const ClusterView& view, const DiskGuard& disk);

// The size of the Raft logs of this node's partitions.
uint64_t raft_log_bytes(const ClusterView& view, const NodeStorage& storage);
// While `is_short`, the Raft logs and the compactor free what they would otherwise keep for the sake of speed. Call it every few
// seconds then, and once afterwards. Blocks on the disk.
void reclaim_space(const ClusterView& view, const NodeStorage& storage, bool is_short);

}  // namespace stator::actors
