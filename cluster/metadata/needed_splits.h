// The splits that partitions need wherever they are placed: for the throughput of a throttled table, for an explicit
// --split-load, and to use more cores of their leader. Clusters and single processes both follow this. Pure.
#pragma once

#include <vector>

#include "cluster/load/split_policy.h"
#include "cluster/log/metadata_command.h"
#include "cluster/metadata/load_map.h"

namespace stator::cluster {

// A throttled table gets at most so many partitions in advance. It gets more when it uses them.
inline constexpr uint64_t kThroughputPartitionsMax = 256;

// At most one for each partition, and none for those that are splitting.
std::vector<SplitPartition> needed_splits(const ClusterState& state, const LoadMap& loads, const SplitPolicy& policy);

}  // namespace stator::cluster
