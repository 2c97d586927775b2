// The splits that partitions need wherever they are placed: for the hot slices of a throttled table, for an explicit
// --split-load, and to use more cores of their leader. Clusters and single processes both follow this. Pure.
#pragma once

#include <vector>

#include "cluster/log/metadata_command.h"
#include "cluster/metadata/planner/load_map.h"
#include "cluster/metadata/sight.h"

namespace stator::cluster {

// The bound of splits for the hot slices of a throttled table, and for an explicit --split-load.
inline constexpr uint64_t kThroughputPartitionsMax = 256;
// The bound of splits that spread load over nodes.
inline constexpr size_t kLoadPartitionsPerNode = 4;
inline constexpr uint64_t kLargePartitionBytes = 1'000'000'000;

// A hot spot that keeps shifting would split a table without end. So once a table has `partitions_max` partitions, only its large
// ones split for their load. `group` is the leader's last report, or null.
bool is_within_split_bound(const ClusterState& state, const Partition& partition, const Leadership* group, size_t partitions_max);

// At most one for each partition, and none for those that are splitting. Of `sight`, only the policy and the sizes are used.
std::vector<SplitPartition> needed_splits(const ClusterState& state, const LoadMap& loads, const Sight& sight);

}  // namespace stator::cluster
