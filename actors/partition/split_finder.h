// Finds the middle of what a partition holds, where it would be split (cluster/items/split_point.h). Blocks: reader threads only.
#pragma once

#include <string>

#include "cluster/metadata/cluster_state.h"
#include "cluster/wire/request_wire.h"
#include "storage/items/item_store.h"

namespace stator::actors {

// Up to so many bytes are read to know the middle exactly; of more, the sizes of table files tell it.
inline constexpr uint64_t kSplitReadBytes = 32 * 1024 * 1024;

struct FoundSplit {
  cluster::SplitPoint point;
  std::string whole_collection = {};  // a key of the partition's only collection, if just the order of its records forbids a split
};

// `metadata` may be null. If it lacks the partition, so does the result, which means: ask again.
FoundSplit find_split_point(const storage::ItemStore& items, const cluster::ClusterState* metadata, model::PartitionId partition);

}  // namespace stator::actors
