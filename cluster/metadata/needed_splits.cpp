// Compares each table with its throughput, and each busy partition with its limits.
#include "cluster/metadata/needed_splits.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "api/operations/shared/throughput.h"
#include "cluster/items/split_point.h"
#include "cluster/load/load_cuts.h"
#include "cluster/load/partition_limits.h"
#include "cluster/load/work_cost.h"

namespace stator::cluster {
namespace {

// How many partitions the throughput of a throttled table or index takes.
struct ThroughputNeeds {
  uint64_t in_advance = 1;
  uint64_t at_most = 1;
};

uint64_t partitions_for_units(uint64_t read_units, uint64_t write_units) {
  const auto rounded_up = [](uint64_t units, uint64_t limit) { return (units / limit) + (units % limit != 0 ? 1 : 0); };
  return std::max({rounded_up(read_units, kPartitionReadUnits), rounded_up(write_units, kPartitionWriteUnits), uint64_t{1}});
}

// `owner` is a Table or a GlobalIndex.
template <class Owner>
ThroughputNeeds needs_of_owner(model::BillingMode mode, const Owner& owner) {
  // Every on-demand table has the initial warm throughput. It stays in one partition until it uses that, because the partition's
  // burst capacity lasts much longer than the splits take.
  const model::WarmThroughput initial = api::effective_warm(model::BillingMode::kPayPerRequest, {}, {});
  const bool warmed = owner.warm.read_units > initial.read_units || owner.warm.write_units > initial.write_units;
  const uint64_t warm = warmed ? partitions_for_units(owner.warm.read_units, owner.warm.write_units) : 1;
  if (mode == model::BillingMode::kProvisioned) {
    const uint64_t provisioned = partitions_for_units(owner.throughput.read_units, owner.throughput.write_units);
    return {std::max(warm, provisioned), provisioned};
  }
  const auto limit = [](uint64_t units) { return units == 0 ? UINT64_MAX : units; };
  return {warm, partitions_for_units(limit(owner.on_demand.read_units), limit(owner.on_demand.write_units))};
}

// The base table has the tags and the current throughput of its indexes.
ThroughputNeeds throughput_needs(const ClusterState& state, const model::Table& table, const SplitPolicy& policy) {
  const model::Table* base = table.index_of ? state.find(table.index_of->table) : &table;
  if (base == nullptr || base->hidden() || !throttling_tag(*base).value_or(policy.throttling)) return {};
  if (!table.index_of) return needs_of_owner(table.billing_mode, table);
  const auto index = std::ranges::find(base->global_indexes, table.id, &model::GlobalIndex::id);
  return index == base->global_indexes.end() || index->vector ? ThroughputNeeds{} : needs_of_owner(base->billing_mode, *index);
}

// The tables that may need partitions in advance, including those that hold their indexes.
std::vector<const model::Table*> provisioned_tables(const ClusterState& state, const SplitPolicy& policy) {
  std::vector<const model::Table*> tables;
  for (const model::Table* base : state.tables.subset(api::TableSubset::kProvisioned)) {
    if (!throttling_tag(*base).value_or(policy.throttling)) continue;
    tables.push_back(base);
    for (const model::GlobalIndex& index : base->global_indexes) {
      if (const model::Table* holder = state.find(index.id)) tables.push_back(holder);
    }
  }
  return tables;
}

bool needs_more_cores(const PartitionWork& one, const LoadMap& loads) {
  const NodeWork* leader = loads.find(preferred_leader_node(*one.partition));
  if (leader == nullptr || leader->provisional || leader->cores * (1 - leader->utilization) < 1) return false;
  return (1 + kLeaderWriteSurcharge) * one.writes * leader->cores_per_work >= kPartitionCoresMax;
}

// The highest bound among the causes for which the partition needs a split, or 0 if there is no cause.
size_t bound_of_causes(const ClusterState& state, const LoadMap& loads, const SplitPolicy& policy, const PartitionWork& one,
                       const model::Table& table) {
  if (one.at_partition_limit && throughput_needs(state, table, policy).at_most > 1) return kThroughputPartitionsMax;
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
  std::map<model::PartitionId, std::string> points;
  for (const model::Table* table : provisioned_tables(state, policy)) {
    const uint64_t count = std::min(throughput_needs(state, *table, policy).in_advance, kThroughputPartitionsMax);
    if (count == 1) continue;
    const std::vector<const Partition*> partitions = state.partitions_of(table->id);
    size_t planned = partitions.size();
    for (const Partition* partition : partitions) planned += partition->split ? 1 : 0;
    for (const Partition* partition : partitions) {
      std::optional<std::string> at = partition->split ? std::nullopt : even_split_point(partition->range, count);
      if (at && planned++ < kThroughputPartitionsMax) points.emplace(partition->id, std::move(*at));
    }
  }
  for (const auto& [id, one] : loads.partitions()) {
    const model::Table* table = one.can_split() ? state.find(one.partition->table) : nullptr;
    if (table == nullptr || table->journal) continue;
    const size_t bound = bound_of_causes(state, loads, policy, one, *table);
    if (bound != 0 && is_within_split_bound(state, *one.partition, sight.group(id), bound))
      points.emplace(id, closest_cut(one.busiest->cuts, 0.5).at);
  }
  std::vector<SplitPartition> splits;
  splits.reserve(points.size());
  for (auto& [id, at] : points) splits.push_back({id, std::move(at)});
  return splits;
}

}  // namespace stator::cluster
