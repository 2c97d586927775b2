// Compares each busy partition with its limits.
#include "cluster/metadata/planner/needed_splits.h"

#include <algorithm>

#include "cluster/load/load_cuts.h"
#include "cluster/load/partition_limits.h"
#include "cluster/load/work_cost.h"

namespace stator::cluster {
namespace {

// `owner` is a Table or a GlobalIndex.
template <class Owner>
bool exceeds_one_slice(model::BillingMode mode, const Owner& owner) {
  const auto exceeds = [](const auto& units) {
    return units.read_units > kPartitionReadUnits || units.write_units > kPartitionWriteUnits;
  };
  if (mode == model::BillingMode::kProvisioned) return exceeds(owner.throughput);
  return owner.on_demand.read_units == 0 || owner.on_demand.write_units == 0 || exceeds(owner.on_demand);
}

// Splitting a hot slice gains nothing if the whole table or index may not use more. The base table has the tags and the current
// throughput of its indexes.
bool is_limited_by_slices(const ClusterState& state, const model::Table& table, const SplitPolicy& policy) {
  const model::Table* base = table.index_of ? state.find(table.index_of->table) : &table;
  if (base == nullptr || base->hidden() || !is_throttled(*base, policy.throttling)) return false;
  if (!table.index_of) return exceeds_one_slice(table.billing_mode, table);
  const auto index = std::ranges::find(base->global_indexes, table.id, &model::GlobalIndex::id);
  return index != base->global_indexes.end() && !index->vector && exceeds_one_slice(base->billing_mode, *index);
}

bool needs_more_cores(const PartitionWork& one, const LoadMap& loads) {
  const NodeWork* leader = loads.find(preferred_leader_node(*one.partition));
  if (leader == nullptr || leader->provisional || leader->cores * (1 - leader->utilization) < 1) return false;
  return (1 + kLeaderWriteSurcharge) * one.writes * leader->cores_per_work >= kPartitionCoresMax;
}

// The highest bound among the causes for which the partition needs a split, or 0 if there is no cause.
size_t bound_of_causes(const ClusterState& state, const LoadMap& loads, const SplitPolicy& policy, const PartitionWork& one,
                       const model::Table& table) {
  if (one.at_partition_limit && is_limited_by_slices(state, table, policy)) return kThroughputPartitionsMax;
  if (state.partitions_of(table.id).size() >= policy.partitions_max) return 0;
  if (policy.items_per_second != 0 && one.sustained_items >= policy.items_per_second) return kThroughputPartitionsMax;
  if (!policy.automatic || !needs_more_cores(one, loads)) return 0;
  double cores = 0;
  for (const auto& [id, node] : loads.nodes()) cores += node.cores;
  return std::max(static_cast<size_t>(cores), kLoadPartitionsPerNode * state.nodes.size());
}

}  // namespace

bool is_within_split_bound(const ClusterState& state, const Partition& partition, const Leadership* group,
                           size_t partitions_max) {
  if (group != nullptr && group->totals.items.bytes >= kLargePartitionBytes) return true;
  return state.partitions_of(partition.table).size() < partitions_max;
}

std::vector<SplitPartition> needed_splits(const ClusterState& state, const LoadMap& loads, const Sight& sight) {
  const SplitPolicy& policy = sight.split_policy;
  std::vector<SplitPartition> splits;
  for (const auto& [id, one] : loads.partitions()) {
    const model::Table* table = one.can_split() ? state.find(one.partition->table) : nullptr;
    if (table == nullptr || table->journal) continue;
    const size_t bound = bound_of_causes(state, loads, policy, one, *table);
    if (bound != 0 && is_within_split_bound(state, *one.partition, sight.group(id), bound))
      splits.push_back({id, closest_cut(one.busiest->cuts, 0.5).at});
  }
  return splits;
}

}  // namespace stator::cluster
