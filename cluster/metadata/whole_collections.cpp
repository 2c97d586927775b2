// A split point between two collections is a hash alone, so a longer one is within a collection.
#include "cluster/metadata/whole_collections.h"

#include <cstdint>

#include "model/key.h"
#include "model/server_tags.h"

namespace stator::cluster {
namespace {

bool is_within_collection(std::string_view at) { return at.size() > model::kHashSize; }

}  // namespace

bool keeps_collection_order(const model::Table& table) {
  if (!table.key.sort_key || !table.local_indexes.empty()) return false;
  // A stream that only feeds Kinesis does not count, because destinations keep the order of each item and no more.
  const bool has_stream = table.stream() != nullptr && !table.stream()->own;
  return !model::switch_tag(table.tags, model::kSplitCollectionsTag).value_or(!has_stream);
}

bool may_split_collections(const model::Table& table) { return table.local_indexes.empty() && !keeps_collection_order(table); }

bool may_split_at(const ClusterState& state, const Partition& partition, std::string_view at) {
  const model::Table* table = is_within_collection(at) ? state.find(partition.table) : nullptr;
  return table == nullptr || may_split_collections(*table);
}

std::map<model::TableId, std::string> find_split_collections(const ClusterState& state) {
  std::map<model::TableId, std::string> keys;
  for (const auto& [id, partition] : state.partitions) {
    if (!may_split_at(state, partition, partition.range.from)) keys.emplace(partition.table, partition.range.from);
    if (partition.split && !may_split_at(state, partition, partition.split->at))
      keys.emplace(partition.table, partition.split->at);
  }
  return keys;
}

std::string describe_collection(std::string_view key) {
  constexpr uint32_t kSegments = 1'000'000;  // the most that Scan accepts
  uint32_t first = 0;
  for (uint32_t end = kSegments; end - first > 1;) {
    const uint32_t middle = (first + end) / 2;
    (key < model::segment_range(middle, kSegments).from ? end : first) = middle;
  }
  return "the item collection in Scan segment " + std::to_string(first) + " of " + std::to_string(kSegments);
}

}  // namespace stator::cluster
