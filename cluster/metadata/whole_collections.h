// Which tables keep each item collection in one partition (docs/internals/splits.md). A partition is one shard of its table's
// stream, and shards are read independently, so a split within a collection ends the order of that partition key's records. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "cluster/metadata/cluster_state.h"

namespace stator::cluster {

// Whether the table keeps its collections whole for the order of its records, which its owner can change with a tag.
bool keeps_collection_order(const model::Table& table);
// False for such a table, and for one with local indexes.
bool may_split_collections(const model::Table& table);
// False if `at` is within a collection that has to stay whole.
bool may_split_at(const ClusterState& state, const Partition& partition, std::string_view at);

// Returns the tables that should keep their collections whole, but have one that is split or splitting, each with a key in it.
std::map<model::TableId, std::string> find_split_collections(const ClusterState& state);

// Tells how to find the collection of an item key. Keys can be sensitive, so this names a narrow segment of a Scan instead.
std::string describe_collection(std::string_view key);

}  // namespace stator::cluster
