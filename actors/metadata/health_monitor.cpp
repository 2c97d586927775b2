// Samples the health of the cluster, its peers and the sizes of its tables.
#include "actors/metadata/health_monitor.h"

#include <algorithm>
#include <cmath>
#include <vector>

namespace stator::actors {
namespace {

struct TableFootprint {
  std::string_view name;
  uint64_t items = 0, bytes = 0, index_bytes = 0, partitions = 0;
};

void write_health(const cluster::ClusterHealth& health, monitoring::Scrape& out) {
  const auto number = [](size_t count) { return static_cast<double>(count); };
  out.gauge("stator_cluster_nodes", "Nodes that belong to the cluster.", number(health.nodes));
  out.gauge("stator_cluster_nodes_connected", "Nodes that this one reaches, itself included.", number(health.nodes_connected));
  out.gauge("stator_cluster_has_majority", "1 while this node reaches a majority of the metadata's voters.", health.has_majority);
  out.gauge("stator_partitions", "Partitions of all tables and global indexes in the cluster.", number(health.partitions));
  out.gauge("stator_partitions_leaderless", "Partitions of the cluster whose leader this node does not know.",
            number(health.leaderless));
  out.gauge("stator_partitions_under_replicated",
            "Partitions of the cluster with a replica that is missing, unreachable or, if this node leads them, far behind.",
            number(health.under_replicated));
  out.gauge("stator_partitions_moving", "Partitions of the cluster with a replica that is moving.", number(health.moving));
  out.gauge("stator_partitions_splitting", "Partitions of the cluster that are being split.", number(health.splitting));
}

// The largest tables by name, and the sum of the others.
void write_footprints(std::vector<TableFootprint> tables, monitoring::Scrape& out) {
  auto& bytes = out.gauges("stator_table_size_bytes", "Size of one copy of the table's items, in the whole cluster.", {"table"});
  auto& index_bytes = out.gauges("stator_table_index_size_bytes", "Size of the table's indexes, in the cluster.", {"table"});
  auto& items = out.gauges("stator_table_items", "Items of the table, in the whole cluster.", {"table"});
  auto& partitions = out.gauges("stator_table_partitions", "Partitions of the table, without those of its indexes.", {"table"});
  const auto write = [&](const TableFootprint& table) {
    bytes.add({table.name}, static_cast<double>(table.bytes));
    index_bytes.add({table.name}, static_cast<double>(table.index_bytes));
    items.add({table.name}, static_cast<double>(table.items));
    partitions.add({table.name}, static_cast<double>(table.partitions));
  };
  std::ranges::stable_sort(tables, std::greater<>(), [](const TableFootprint& table) { return table.bytes + table.index_bytes; });
  TableFootprint other{monitoring::kOtherTables};
  size_t written = 0;
  for (const TableFootprint& table : tables) {
    if (table.name != other.name && written++ < monitoring::kTableSeriesMax) {
      write(table);
      continue;
    }
    other.items += table.items;
    other.bytes += table.bytes;
    other.index_bytes += table.index_bytes;
    other.partitions += table.partitions;
  }
  write(other);
}

}  // namespace

HealthMonitor::HealthMonitor(const HeldReplicas& replicas, const LeaderRoutes& leaders, const PeerTable& peers, bool alone,
                             monitoring::Metrics& metrics)
    : replicas_(replicas),
      leaders_(leaders),
      peers_(peers),
      alone_(alone),
      metrics_(metrics),
      leader_changes_(monitoring::counter(metrics.registry(), "stator_leader_changes_total",
                                          "Times that a replica on this node took over from an earlier leader.")),
      splits_(
          monitoring::counter(metrics.registry(), "stator_partition_splits_total", "Splits of partitions that this node led.")),
      peer_requests_(monitoring::histograms(metrics.registry(), "stator_peer_request_duration_seconds",
                                            "Time until a request that was forwarded to the peer was answered or failed.",
                                            {"peer"})) {}

prometheus::Histogram& HealthMonitor::request_durations(model::NodeId peer) {
  const auto known = by_peer_.get();
  if (const auto found = known->find(peer); found != known->end()) return *found->second;
  prometheus::Histogram& series = peer_requests_.with(
      {std::to_string(peer.value)}, prometheus::Histogram::BucketBoundaries{0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5});
  by_peer_.update([&](auto& all) { all[peer] = &series; });
  return series;
}

std::set<model::NodeId> HealthMonitor::connected_nodes(const cluster::ClusterState& state, model::NodeId self) const {
  std::set<model::NodeId> connected{self};
  for (const auto peers = peers_.snapshot(); const auto& [id, node] : state.nodes) {
    if (peers->of(id).runs_with(node.incarnation)) connected.insert(id);
  }
  return connected;
}

cluster::ClusterHealth HealthMonitor::health(model::NodeId self, const cluster::ClusterState& state,
                                             const cluster::Sight& sight) const {
  cluster::ClusterHealth health = cluster::assess_health(state, connected_nodes(state, self), sight);
  if (!alone_) return health;
  // Group 0 does not record a single process, and nobody reports to it.
  health.nodes = health.nodes_connected = 1;
  health.has_majority = health.all_voters_connected = true;
  health.leaderless = health.under_replicated = 0;
  for (const auto& [id, partition] : state.partitions) health.leaderless += replicas_.find(id).serving() ? 0 : 1;
  return health;
}

bool HealthMonitor::has_majority(model::NodeId self) const {
  if (alone_) return true;
  const HeldReplicas::StatePtr state = replicas_.desired_state();
  return state && cluster::reaches_majority(*state, connected_nodes(*state, self));
}

bool HealthMonitor::knows_lag(const cluster::Partition& partition) const {
  const HeldReplicas::Held here = replicas_.find(partition.id);
  if (alone_) return here.serving();
  if (!leaders_.find(partition.id)) return false;
  return !here.serving() || here.port->member_lags().size() + 1 >= partition.replicas.size();
}

void HealthMonitor::collect(model::NodeId self, const cluster::ClusterHealth& health, monitoring::Scrape& out) {
  write_health(health, out);
  const HeldReplicas::StatePtr state = replicas_.desired_state();
  if (!state) return;
  out.gauge("stator_log_format_active", "The log format that the cluster writes.", state->active_version);
  collect_tables(*state, out);
  if (alone_) return;
  collect_peers(*state, self, out);
  metrics_.replication_lag_seconds.Set(follower_lag_seconds());
}

void HealthMonitor::collect_peers(const cluster::ClusterState& state, model::NodeId self, monitoring::Scrape& out) {
  std::map<model::NodeId, raft::Index> lags;
  std::set<model::NodeId> unreported;
  for (const HeldReplicas::Held& here : replicas_.all()) {
    const cluster::Partition* partition = here.serving() ? state.partitions.get(here.partition) : nullptr;
    if (partition == nullptr) continue;
    const auto members = here.port->member_lags();
    for (const cluster::ReplicaPlace& place : partition->replicas) {
      const auto member = std::ranges::find(members, place.id, &std::pair<model::ReplicaId, raft::Index>::first);
      if (member == members.end()) unreported.insert(place.node);
      if (member != members.end()) lags[place.node] = std::max(lags[place.node], member->second);
    }
  }
  const std::set<model::NodeId> connected = connected_nodes(state, self);
  auto& reached = out.gauges("stator_peer_connected", "1 while this node is connected to the peer.", {"peer"});
  metrics_.clear_replication_lags();
  for (const auto& [id, node] : state.nodes) {
    if (id == self) continue;
    reached.add({std::to_string(id.value)}, connected.contains(id));
    // A lag that was measured is a lower bound and still worth showing, but 0 would say that all is well.
    const bool unknown = lags[id] == 0 && (unreported.contains(id) || !connected.contains(id));
    metrics_.replication_lag_entries(id.value).Set(unknown ? std::nan("") : static_cast<double>(lags[id]));
  }
}

void HealthMonitor::collect_tables(const cluster::ClusterState& state, monitoring::Scrape& out) {
  std::vector<TableFootprint> tables;
  std::vector<std::string_view> names;
  std::unordered_map<model::TableId, size_t> positions;  // of a table and of its global indexes, in `tables`
  for (const auto& [name, table] : state.tables) {
    if (table.hidden()) continue;
    positions[table.id] = tables.size();
    for (const model::GlobalIndex& index : table.global_indexes) positions[index.id] = tables.size();
    tables.push_back({table.name});
    names.push_back(table.name);
  }
  metrics_.requests().set_tables(names);
  for (const auto& [id, partition] : state.partitions) {
    const auto position = positions.find(partition.table);
    if (position == positions.end()) continue;
    const auto port = replicas_.find(id).port;
    const model::PartitionTotals totals =
        port ? port->totals() : leaders_.details(id).value_or(cluster::Leaders::Leader{}).totals;
    TableFootprint& table = tables[position->second];
    for (const model::IndexCounts& index : totals.local_indexes) table.index_bytes += index.counts.bytes;
    const model::Table* holder = state.find(partition.table);
    if (holder == nullptr || holder->index_of) {
      table.index_bytes += totals.items.bytes;
      continue;
    }
    table.items += totals.items.items;
    table.bytes += totals.items.bytes;
    ++table.partitions;
  }
  write_footprints(std::move(tables), out);
}

// Counted from the scrape that first saw a follower without a leader, or without entries that it still has not applied.
double HealthMonitor::follower_lag_seconds() {
  const Clock::time_point now = Clock::now();
  Clock::time_point oldest = now;
  std::unordered_map<model::PartitionId, Backlog> backlogs;
  for (const HeldReplicas::Held& here : replicas_.all()) {
    if (!here.port || here.port->leads()) continue;
    const bool leaderless = !leaders_.find(here.partition);
    const raft::Index applied = here.port->applied(), committed = here.port->committed();
    if (!leaderless && applied >= committed) continue;
    const auto earlier = backlogs_.find(here.partition);
    const bool goes_on = earlier != backlogs_.end() && (leaderless || applied < earlier->second.committed);
    const Backlog backlog = goes_on ? earlier->second : Backlog{committed, now};
    backlogs.emplace(here.partition, backlog);
    oldest = std::min(oldest, backlog.since);
  }
  backlogs_ = std::move(backlogs);
  return std::chrono::duration<double>(now - oldest).count();
}

}  // namespace stator::actors
