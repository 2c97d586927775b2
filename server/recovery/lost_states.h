// Finds the items of partitions whose state was in a damaged file. Blocks on the disk.
//
// Only that state names the space that holds a partition's rows, and it is in the first stripe. The rows in the other stripes do
// not name their table. Items must never end up in the wrong table, so a space is used only if the evidence leaves one choice.
#pragma once

#include <map>

#include "cluster/metadata/cluster_state.h"
#include "storage/store.h"

namespace stator::server {

class SurvivingFolder;

struct LostStates {
  // As of the beginning of each replica's log. Entries hold whole items, so they can be applied again to newer rows.
  std::map<storage::ReplicaAddress, storage::PartitionState> found;
  uint64_t unassigned_rows = 0;  // that are readable, and whose table stays unknown
};
storage::Result<LostStates> find_lost_states(const SurvivingFolder& folder, const cluster::ClusterState& state);

}  // namespace stator::server
