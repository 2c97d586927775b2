// Needs are estimated from the number of entries, which every leader reports, whether or not its cache is loaded.
#include "cluster/metadata/planner/vector_placement.h"

#include <algorithm>

namespace stator::cluster {
namespace {

// A fuller node needs relief. The rest is room for growth, and for the partitions of a node that fails.
constexpr double kVectorShareMax = 0.75;
// Among nodes that all need relief, a smaller difference does not justify a move.
constexpr double kVectorShareGainMin = 0.1;
// A search may have to ask all partitions of its index, and more than these would not spread it much more evenly.
constexpr size_t kVectorPartitionsPerNodeMax = 4;

// A cache needs a byte for each dimension, an entry and a node of the graph. An eighth of the memory is kept free.
uint64_t estimate_vector_bytes(const model::Table& table, uint64_t entries) {
  constexpr uint64_t kEntryAndNodeBytes = 450;
  return entries * (table.global_indexes.front().vector->dimensions + kEntryAndNodeBytes) * 8 / 7;
}

}  // namespace

const model::Table* vector_table_of(const ClusterState& state, model::PartitionId partition) {
  const Partition* found = state.partitions.get(partition);
  const model::Table* table = found != nullptr ? state.find(found->table) : nullptr;
  return table != nullptr && table->index_of && table->global_indexes.front().vector ? table : nullptr;
}

bool outgrows_vector_memory(const ClusterState& state, model::PartitionId partition, uint64_t entries, uint64_t memory_bytes) {
  const model::Table* table =
      state.nodes.size() > 1 && memory_bytes > kNoVectorMemory ? vector_table_of(state, partition) : nullptr;
  return table != nullptr && estimate_vector_bytes(*table, entries) > memory_bytes / 2 &&
         state.partitions_of(table->id).size() < kVectorPartitionsPerNodeMax * state.nodes.size();
}

VectorLoads::VectorLoads(const ClusterState& state, const Sight& sight) {
  for (const auto& [id, node] : sight.nodes) {
    if (node.vector_memory_bytes != 0) nodes_[id].memory_bytes = node.vector_memory_bytes;
  }
  // If all nodes search on disk, any of them may lead.
  if (std::ranges::all_of(nodes_, [](const auto& node) { return node.second.memory_bytes == kNoVectorMemory; })) nodes_.clear();
  for (const auto& [id, group] : sight.groups) {
    const model::Table* table = group.totals.items.items != 0 ? vector_table_of(state, id) : nullptr;
    if (table == nullptr) continue;
    partitions_[id] = estimate_vector_bytes(*table, group.totals.items.items);
    const Partition& partition = *state.partitions.get(id);
    const auto leader = std::ranges::find(partition.replicas, partition.first_leader, &ReplicaPlace::id);
    if (leader != partition.replicas.end()) add(leader->node, id);
  }
}

uint64_t VectorLoads::bytes_of(model::PartitionId partition) const {
  const auto found = partitions_.find(partition);
  return found == partitions_.end() ? 0 : found->second;
}

bool VectorLoads::has_room(model::NodeId node, model::PartitionId partition) const {
  const uint64_t bytes = bytes_of(partition);
  if (bytes == 0 || !nodes_.contains(node)) return true;
  const Load& load = nodes_.at(node);
  return load.share_of(load.needed_bytes + bytes) <= kVectorShareMax;
}

double VectorLoads::relief(model::PartitionId partition, model::NodeId from, model::NodeId to) const {
  if (!nodes_.contains(from) || !nodes_.contains(to) || nodes_.at(to).memory_bytes == kNoVectorMemory) return 0;
  const uint64_t bytes = bytes_of(partition);
  const Load& source = nodes_.at(from);
  const Load& target = nodes_.at(to);
  const double before = source.share_of(source.needed_bytes);
  const double after = target.share_of(target.needed_bytes + bytes);
  if (before <= kVectorShareMax || after > std::max(kVectorShareMax, before - kVectorShareGainMin)) return 0;
  return std::min(source.share_of(bytes), before - after);
}

void VectorLoads::add(model::NodeId node, model::PartitionId partition) {
  if (const auto load = nodes_.find(node); load != nodes_.end()) load->second.needed_bytes += bytes_of(partition);
}

}  // namespace stator::cluster
