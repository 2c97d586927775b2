// Compares two snapshots of the cluster.
#include "net/console/cluster_events.h"

#include <algorithm>

#include "api/json_fields.h"
#include "net/admin/cluster_document.h"

namespace stator::net {
namespace {

constexpr size_t kEventTablesMax = 3;

// The first node that is in `these` and not in `those`; 0 if there is none.
uint64_t first_missing_node(const std::set<uint64_t>& these, const std::set<uint64_t>& those) {
  const auto found = std::ranges::find_if(these, [&](uint64_t node) { return !those.contains(node); });
  return found == these.end() ? 0 : *found;
}

}  // namespace

std::optional<ClusterSnapshot> read_cluster_snapshot(std::string_view json) {
  using api::json::objects_field;
  using api::json::text_field;
  api::json::Parser parser;
  const auto status = parser.parse(json);
  const auto document = status ? read_cluster_document(*status) : std::nullopt;
  if (!document) return std::nullopt;
  ClusterSnapshot snapshot;
  snapshot.self = document->node;
  snapshot.cluster_id = document->cluster_id;
  snapshot.metadata_leader = document->metadata_leader.value_or(0);
  for (const ClusterDocument::Member& node : document->members)
    snapshot.nodes[node.id] = {node.connected, node.phase, node.admin};
  for (const ClusterDocument::Table& table : document->tables) {
    ClusterSnapshot::Table& partitions = snapshot.tables[table.name];
    for (const ClusterDocument::Partition& partition : table.partitions)
      partitions[partition.id] = {partition.leader.value_or(0), {partition.replicas.begin(), partition.replicas.end()}};
  }
  for (const api::json::Value& region : objects_field(*status, "regions"))
    snapshot.regions[text_field(region, "name").value_or("")] = text_field(region, "state").value_or("");
  return snapshot;
}

std::set<uint64_t> ClusterSnapshot::neighbours() const {
  std::vector<uint64_t> others;
  for (const auto& [id, node] : nodes) {
    if (node.connected && id != self) others.push_back(id);
  }
  if (others.empty()) return {};
  std::ranges::rotate(others, std::ranges::upper_bound(others, self));
  return {others.front(), others.back()};
}

// The events of one comparison, in the order in which they were first noted.
class ClusterEvents::Changes {
 public:
  void note(std::string_view kind, uint64_t node, uint64_t from = 0, const std::string& table = {}, size_t count = 1) {
    auto event = std::ranges::find_if(events, [&](const Event& e) { return e.kind == kind && e.node == node && e.from == from; });
    if (event == events.end()) event = events.insert(events.end(), Event{0, kind, node, from});
    event->count += count;
    if (table.empty() || std::ranges::find(event->tables, table) != event->tables.end()) return;
    if (event->tables.size() == kEventTablesMax) {
      event->more_tables = true;
    } else {
      event->tables.push_back(table);
    }
  }

  void note_region(std::string_view kind, const std::string& region, const std::string& state) {
    events.push_back({.kind = kind, .count = 1, .region = region, .state = state});
  }

  std::vector<Event> events;
};

void ClusterEvents::compare_nodes(const ClusterSnapshot& now, Changes& changes) const {
  for (const auto& [id, node] : now.nodes) {
    const auto before = last_.nodes.find(id);
    if (before == last_.nodes.end()) {
      changes.note("node_joined", id);
      continue;
    }
    if (node.connected != before->second.connected) changes.note(node.connected ? "node_up" : "node_down", id);
    if (node.phase == "leaving" && before->second.phase != "leaving") changes.note("node_leaving", id);
  }
  for (const auto& [id, node] : last_.nodes) {
    if (!now.nodes.contains(id)) changes.note("node_removed", id);
  }
  if (now.metadata_leader != last_.metadata_leader) changes.note("metadata_election", now.metadata_leader, last_.metadata_leader);
}

void ClusterEvents::compare_regions(const ClusterSnapshot& now, Changes& changes) const {
  for (const auto& [name, state] : now.regions) {
    const auto before = last_.regions.find(name);
    if (before == last_.regions.end()) {
      changes.note_region("region_added", name, state);
    } else if (state != before->second) {
      changes.note_region("region_changed", name, state);
    }
  }
  for (const auto& [name, state] : last_.regions) {
    if (!now.regions.contains(name)) changes.note_region("region_removed", name, {});
  }
}

void ClusterEvents::compare_table(const std::string& name, const ClusterSnapshot::Table& before, ClusterSnapshot::Table& now,
                                  Changes& changes) {
  if (!before.empty() && now.size() > before.size()) changes.note("split", 0, 0, name, now.size() - before.size());
  for (auto& [id, partition] : now) {
    const auto found = before.find(id);
    if (found == before.end()) continue;
    const ClusterSnapshot::Partition& was = found->second;
    if (partition.leader == 0) partition.leader = was.leader;
    if (was.leader != 0 && partition.leader != was.leader) changes.note("election", partition.leader, was.leader, name);
    if (partition.replicas != was.replicas) {
      changes.note("move", first_missing_node(partition.replicas, was.replicas),
                   first_missing_node(was.replicas, partition.replicas), name);
    }
  }
}

void ClusterEvents::add(ClusterSnapshot now, int64_t now_ms) {
  Changes changes;
  if (now.metadata_leader == 0) now.metadata_leader = last_.metadata_leader;
  if (last_.metadata_leader == 0) {
    // Until it knows a leader, a node does not know what the cluster has.
    if (now.metadata_leader != 0) changes.note("started", 0);
  } else {
    compare_nodes(now, changes);
    compare_regions(now, changes);
    for (auto& [name, table] : now.tables) {
      const auto before = last_.tables.find(name);
      if (before != last_.tables.end()) {
        compare_table(name, before->second, table, changes);
      } else if (name.find('/') == std::string::npos) {  // the others hold indexes, or streams of deleted tables
        changes.note("table_created", 0, 0, name);
      }
    }
    for (const auto& [name, table] : last_.tables) {
      if (!now.tables.contains(name) && name.find('/') == std::string::npos) changes.note("table_deleted", 0, 0, name);
    }
  }
  for (Event& event : changes.events) {
    event.at_ms = now_ms;
    events_.push_front(std::move(event));
    if (events_.size() > kClusterEventsMax) events_.pop_back();
  }
  last_ = std::move(now);
}

std::string ClusterEvents::admin_address(uint64_t node) const {
  const auto found = last_.nodes.find(node);
  return found == last_.nodes.end() ? std::string() : found->second.admin;
}

std::string ClusterEvents::json() const {
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("events").begin_array();
  for (const Event& event : events_) {
    out.begin_object().key("at").integer(event.at_ms).key("kind").string(event.kind);
    out.key("node").integer(event.node).key("from").integer(event.from);
    out.key("count").integer(event.count).key("tables").begin_array();
    for (const std::string& table : event.tables) out.string(table);
    out.end_array().key("more_tables").boolean(event.more_tables);
    if (!event.region.empty()) out.key("region").string(event.region).key("state").string(event.state);
    out.end_object();
  }
  out.end_array().end_object();
  return text;
}

}  // namespace stator::net
