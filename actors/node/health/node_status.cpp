// GET /cluster and GET /jobs.
#include "actors/node/health/node_status.h"

#include <algorithm>

#include "actors/metadata/membership.h"
#include "actors/node/space_use.h"
#include "actors/regions/region_control.h"
#include "actors/runtime/clock.h"
#include "api/json.h"
#include "api/operations/tables/index_updates.h"
#include "cluster/metadata/fault_tolerance.h"
#include "cluster/metadata/move_plan.h"
#include "raft/membership.h"

namespace stator::actors {
namespace {

std::string_view node_phase_name(cluster::NodePhase phase) {
  switch (phase) {
    case cluster::NodePhase::kLeaving:
      return "leaving";
    case cluster::NodePhase::kAway:
      return "away";
    case cluster::NodePhase::kMember:
      break;
  }
  return "member";
}

// `serves`: this node's replica does.
std::optional<uint64_t> leader_in_status(const ClusterView& view, model::PartitionId partition, bool serves) {
  const model::NodeId leader = !view.alone() ? view.leaders.find(partition) : serves ? view.self() : model::NodeId{};
  return leader ? std::optional(leader.value) : std::nullopt;
}

net::ClusterDocument::Vitals vitals_of(const ClusterView& view, model::NodeId node, const std::string& build) {
  net::ClusterDocument::Vitals vitals{.build = build};
  if (!view.is_up(node)) return vitals;
  if (const auto load = view.load_of(node); load && load->cores > 0) vitals.load = load->utilization();
  if (const auto disk = view.disk_of(node); disk && disk->size_bytes != 0) {
    vitals.disk_size_bytes = disk->size_bytes;
    vitals.disk_free_bytes = disk->free_bytes;
  }
  return vitals;
}

net::ClusterDocument::Member member_status(const ClusterView& view, const cluster::Member& node) {
  net::ClusterDocument::Member member{.id = node.id.value,
                                      .zone = node.zone,
                                      .endpoint = node.client_address,
                                      .admin = node.admin_address,
                                      .link = node.link_address,
                                      .connected = view.is_up(node.id),
                                      .incarnation = cluster::to_hex(node.incarnation)};
  const cluster::Verdict verdict = view.verdict_of(node.id);
  for (const cluster::ImpairmentRule& rule : cluster::kImpairmentRules) {
    if (verdict.has(rule.cause)) member.impairments.emplace_back(rule.name);
  }
  return member;
}

void add_members(const ClusterView& view, const cluster::ClusterState& state, net::ClusterDocument& document) {
  const raft::Membership metadata_members = state.wished_metadata_members();
  for (const auto& [id, node] : state.nodes) {
    net::ClusterDocument::Member& member = document.members.emplace_back(member_status(view, node));
    member.phase = node_phase_name(node.phase);
    member.version = node.version.substr(0, node.version.find('+'));
    member.formats_max = node.formats_max;
    member.metadata_voter = raft::is_voter(metadata_members, node.metadata_replica);
    member.vitals = vitals_of(view, id, node.version);
  }
}

net::ClusterDocument::Tolerance tolerance_status(const cluster::ClusterState& state, const cluster::Sight& sight) {
  const cluster::FaultTolerance tolerance(state, sight);
  net::ClusterDocument::Tolerance status{{}, tolerance.critical_zones(), tolerance.describe(sight)};
  for (const model::NodeId node : tolerance.critical_nodes()) status.critical_nodes.push_back(node.value);
  return status;
}

net::ClusterDocument::Partition partition_status(const ClusterView& view, const cluster::Sight& sight,
                                                 const cluster::Partition& partition) {
  const HeldReplicas::Held here = view.replicas.find(partition.id);
  net::ClusterDocument::Partition status;
  status.id = std::to_string(partition.id.value);
  status.leader = leader_in_status(view, partition.id, here.serving());
  for (const cluster::ReplicaPlace& place : partition.replicas) {
    status.replicas.push_back(place.node.value);
    const cluster::ReplicaAbilities& replica = cluster::abilities_of(sight, partition, place);
    if (!view.alone() && !replica.is_current) status.outdated.push_back({place.node.value, std::string(replica.name)});
  }
  status.lag_known = view.monitor.knows_lag(partition);
  if (!here.port) return status;
  status.applied = here.port->applied();
  const auto leading = here.port->leader_status();
  status.lag_entries = leading ? leading->lag : here.port->own_lag();
  return status;
}

void add_cluster_health(const ClusterView& view, const cluster::ClusterHealth& health, net::ClusterDocument& document) {
  const bool all_led = health.leaderless == 0 && (view.alone() || view.metadata_leader());
  const bool all_there = health.under_replicated == 0 && health.all_voters_connected;
  document.has_majority = health.has_majority;
  document.nodes_expected = health.nodes;
  document.nodes_connected = health.nodes_connected;
  document.leaderless_partitions = health.leaderless;
  document.under_replicated_partitions = health.under_replicated;
  document.fully_replicated = all_led && all_there && view.fully_replicated();
}

}  // namespace

net::ClusterDocument cluster_status(const ClusterView& view, bool ready, const RegionControl* region) {
  const ClusterView::StatePtr state = view.state();
  net::ClusterDocument document;
  document.node = view.self().value;
  if (const auto file = view.members.file()) document.cluster_id = cluster::to_hex(file->cluster_id);
  document.metadata_leader = leader_in_status(view, {}, view.metadata.is_serving());
  document.metadata_term = view.metadata.term();
  document.active_version = state ? state->active_version : cluster::kLogFormatVersionMin;
  document.ready = ready;
  document.vitals = vitals_of(view, view.self(), view.config.build);
  const cluster::Sight sight = state ? observe_folders(view, *state) : cluster::Sight{};
  add_cluster_health(view, state ? view.monitor.health(view.self(), *state, sight) : cluster::ClusterHealth{}, document);
  if (state && state->bootstrapped()) {
    add_members(view, *state, document);
    document.moves_paused = cluster::moves_paused(*state);
    document.copied_bytes = copied_bytes(view, *state);
    if (view.metadata.is_serving()) document.planner = *view.metadata.planner_status.get();
    if (!view.alone() && document.has_majority) document.tolerance = tolerance_status(*state, sight);
  } else if (!view.alone()) {
    document.members.push_back(member_status(view, view.self_member()));
  }
  if (region != nullptr) {
    api::json::Writer out(document.region_json);
    region->write_status(out.begin_object());
    out.end_object();
  }
  if (!state) return document;
  constexpr size_t kLargestTables = 10;
  for (net::TableSpace& space : measure_space(view, SpaceScope::kCluster).tables) {
    if (space.bytes() != 0 && (document.space.size() < kLargestTables || space.is_over_limit()))
      document.space.push_back(std::move(space));
  }
  const model::Stamp now{wall_clock_micros()};
  for (const auto& [name, table] : state->tables) {
    document.tables.push_back({name, std::string(model::table_status_name(api::status_at(table, now))), {}});
    for (const cluster::Partition* partition : state->partitions_of(table.id))
      document.tables.back().partitions.push_back(partition_status(view, sight, *partition));
  }
  return document;
}

std::string job_status_json(const ClusterView& view, const JobBoard& board) {
  return board.json(view.self(), JobClock::now(), static_cast<double>(wall_clock_micros()) / 1e6);
}

}  // namespace stator::actors
