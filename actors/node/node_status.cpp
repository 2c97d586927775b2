// GET /cluster and GET /jobs.
#include "actors/node/node_status.h"

#include <algorithm>

#include "actors/regions/region_control.h"
#include "actors/runtime/clock.h"
#include "api/json.h"
#include "api/operations/tables/index_updates.h"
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

void write_leader(api::json::Writer& out, model::NodeId leader) {
  out.key("leader");
  if (leader) {
    out.integer(leader.value);
  } else {
    out.null();
  }
}

void write_impairments(api::json::Writer& out, cluster::Verdict verdict) {
  out.key("impairments").begin_array();
  for (const cluster::ImpairmentRule& rule : cluster::kImpairmentRules) {
    if (verdict.has(rule.cause)) out.string(rule.name);
  }
  out.end_array();
}

void write_cluster_health(api::json::Writer& out, const ClusterView& view) {
  const cluster::ClusterHealth health = view.monitor.health(view.self());
  const bool all_led = health.leaderless == 0 && (view.alone() || view.metadata_leader());
  const bool all_there = health.under_replicated == 0 && health.all_voters_connected;
  out.key("has_majority").boolean(health.has_majority);
  out.key("nodes_expected").integer(health.nodes);
  out.key("nodes_connected").integer(health.nodes_connected);
  out.key("leaderless_partitions").integer(health.leaderless);
  out.key("under_replicated_partitions").integer(health.under_replicated);
  out.key("fully_replicated").boolean(all_led && all_there && view.fully_replicated());
}

}  // namespace

std::string cluster_status_json(const ClusterView& view, bool ready, const RegionControl* region) {
  std::string text;
  api::json::Writer out(text);
  const cluster::Member self = view.alone() ? cluster::Member{} : view.self_member();
  const std::shared_ptr<const cluster::ClusterState> state = view.state();
  const std::optional<storage::ClusterFile> file = view.members.file();
  const model::NodeId own = view.self();
  out.begin_object();
  out.key("node").integer(own.value);
  out.key("cluster_id").string(file ? cluster::to_hex(file->cluster_id) : std::string());
  out.key("metadata").begin_object();
  write_leader(out, !view.alone() ? view.leaders.find({}) : view.metadata.serving ? own : model::NodeId{});
  out.key("term").integer(view.metadata.term.load());
  out.end_object();

  raft::Membership metadata_members;
  auto write_node = [&](const cluster::Member& node, const cluster::NodeRecord* record) {
    out.begin_object();
    out.key("id").integer(node.id.value);
    out.key("zone").string(node.zone);
    out.key("incarnation").string(cluster::to_hex(node.incarnation));
    out.key("connected").boolean(node.id == own || view.connections.is_up(node.id));
    write_impairments(out, view.verdict_of(node.id));
    out.key("endpoint").string(node.client_address);
    out.key("admin").string(node.admin_address);
    out.key("link").string(node.link_address);
    if (record) {
      out.key("phase").string(node_phase_name(record->phase));
      out.key("version").string(record->version);
      out.key("formats_max").integer(record->formats_max);
      out.key("metadata_voter").boolean(raft::is_voter(metadata_members, record->metadata_replica));
    }
    out.end_object();
  };
  out.key("active_version").integer(state ? state->active_version : cluster::kLogFormatVersionMin);
  out.key("ready").boolean(ready);
  write_cluster_health(out, view);
  out.key("nodes").begin_array();
  if (state && state->bootstrapped()) {
    metadata_members = state->wished_metadata_members();
    for (const auto& [id, node] : state->nodes) {
      write_node(node, &node);
    }
  } else if (!view.alone()) {
    write_node(self, nullptr);
  }
  out.end_array();

  if (region != nullptr) region->write_status(out);
  out.key("tables").begin_array();
  if (state) {
    const model::Stamp now{wall_clock_micros()};
    for (const auto& [name, table] : state->tables) {
      out.begin_object();
      out.key("name").string(name);
      out.key("status").string(model::table_status_name(api::status_at(table, now)));
      out.key("partitions").begin_array();
      for (const cluster::Partition* partition : state->partitions_of(table.id)) {
        out.begin_object();
        out.key("id").string(std::to_string(partition->id.value));
        const HeldReplicas::Held here = view.replicas.find(partition->id);
        const bool serves = here.serving();
        write_leader(out, !view.alone() ? view.leaders.find(partition->id) : serves ? own : model::NodeId{});
        out.key("replicas").begin_array();
        for (const cluster::ReplicaPlace& place : partition->replicas) out.integer(place.node.value);
        out.end_array();
        out.key("lag_known").boolean(view.monitor.knows_lag(*partition));
        if (here.port) {
          const PartitionPort& port = *here.port;
          const uint64_t applied = port.applied, committed = std::max<uint64_t>(port.committed, applied);
          out.key("applied").integer(applied);
          // The leader knows what the slowest member misses, a follower what it misses itself.
          const uint64_t lag = port.leads() ? port.lag.load() : committed - applied;
          out.key("lag_entries").integer(lag);
        }
        out.end_object();
      }
      out.end_array();
      out.end_object();
    }
  }
  out.end_array();
  out.end_object();
  return text;
}

std::string job_status_json(const ClusterView& view, const JobBoard& board) {
  return board.json(view.self(), JobClock::now(), static_cast<double>(wall_clock_micros()) / 1e6);
}

}  // namespace stator::actors
