// Ranges, ids, and the report.
#include "server/recovery/recovery_plan.h"

#include <algorithm>
#include <map>
#include <set>

#include "api/access/policy/timestamps.h"
#include "api/internal/bulk_report.h"
#include "api/operations/shared/backup_record.h"
#include "api/regions/replica_updates.h"
#include "api/regions/replicated_settings.h"
#include "cluster/metadata/metadata_changes.h"
#include "cluster/metadata/move_plan.h"
#include "cluster/metadata/state_view.h"
#include "model/checksum.h"
#include "server/output/columns.h"

namespace stator::server {
namespace {

struct CoveredRange {
  model::KeyRange range;
  const GroupCopy* copy = nullptr;  // null: none has these keys
};

// Divides all keys of a table among `copies`. Copies from before and after a split overlap.
std::vector<CoveredRange> cover_keys(const std::vector<const GroupCopy*>& copies) {
  std::map<std::string, const GroupCopy*> best{{std::string(), nullptr}};  // from that key to the next
  for (const GroupCopy* copy : copies) best.insert({{copy->range.from, nullptr}, {copy->range.to, nullptr}});
  for (const GroupCopy* copy : copies) {
    for (auto at = best.find(copy->range.from); at != best.end() && copy->range.contains(at->first); ++at) {
      if (at->second == nullptr || at->second->is_behind(*copy)) at->second = copy;
    }
  }
  std::vector<CoveredRange> covered;
  for (const auto& [from, copy] : best) {
    if (!covered.empty() && covered.back().copy == copy) continue;
    if (!covered.empty()) covered.back().range.to = from;
    covered.push_back({{from, {}}, copy});
  }
  return covered;
}

class RecoveryPlanner {
 public:
  RecoveryPlanner(const cluster::ClusterState& before, const std::vector<GroupCopy>& copies, RecoveryPlan& plan)
      : before_(before), plan_(plan) {
    cluster::Allocated& next = plan_.state.allocated;
    next = before.allocated;
    next.node = std::max(before.next_node_id().value, plan.node.value + 1);
    for (const GroupCopy& copy : copies) {
      if (!copy.rows_lost && !copy.log_end_lost) held_.insert({copy.partition, copy.replica});
      if (!copy.in_damaged_folder) startable_.insert({copy.partition, copy.replica});
      if (copy.partition) by_table_[copy.table].push_back(&copy);
      next.partition = std::max(next.partition, copy.partition.value + 1);
      next.table = std::max(next.table, copy.table.value + 1);
    }
    for (const auto& [id, partition] : before.partitions) next.partition = std::max(next.partition, id.value + 1);
    for (const auto& [name, table] : before.tables) next.table = std::max(next.table, table.id.value + 1);
    plan_.metadata_current = is_current(&plan.metadata);
    plan_.needed = !has_majority(&plan.metadata, startable_);
  }

  void add_table(model::Table table) {
    const std::vector<const GroupCopy*>& copies = by_table_[table.id];
    for (const GroupCopy* copy : copies) table.schema_version = std::max(table.schema_version, copy->schema_version);
    ++table.schema_version;
    finish_index_builds(table);
    for (const CoveredRange& covered : cover_keys(copies)) {
      plan_.needed = plan_.needed || !has_majority(covered.copy, startable_);
      if (!table.index_of) add_partition(table.id, covered);
    }
    if (table.index_of) {
      // Only the beginnings are taken, so that all keys have a partition even if the metadata has lost some.
      std::set<std::string> bounds{std::string()};
      for (const cluster::Partition* partition : before_.partitions_of(table.id)) bounds.insert(partition->range.from);
      for (auto from = bounds.begin(); from != bounds.end(); ++from)
        add_partition(table.id, {{*from, std::next(from) == bounds.end() ? std::string() : *std::next(from)}});
    }
    plan_.state.tables.put(std::move(table));
  }

 private:
  using Replicas = std::set<std::pair<model::PartitionId, model::ReplicaId>>;

  bool is_current(const GroupCopy* copy) const { return has_majority(copy, held_) && !copy->rows_lost; }

  static bool has_majority(const GroupCopy* copy, const Replicas& among) {
    if (copy == nullptr) return false;
    const std::vector<model::ReplicaId>& voters = copy->members.voters;
    const auto held = std::ranges::count_if(voters, [&](model::ReplicaId id) { return among.contains({copy->partition, id}); });
    return static_cast<size_t>(held) > voters.size() / 2;
  }

  // All entries of all indexes are written by the recovery.
  static void finish_index_builds(model::Table& table) {
    for (model::GlobalIndex& index : table.global_indexes) {
      if (!index.backfilling || table.index_of) continue;
      index.backfilling = false;
      index.built.clear();
      index.allocating_until = {};
      index.status = model::TableStatus::kActive;
      if (table.status == model::TableStatus::kUpdating) table.status = model::TableStatus::kActive;
    }
  }

  // The shards of streams name partitions, so a partition keeps the id of the one that began at the same key.
  model::PartitionId id_for(model::TableId table, const CoveredRange& covered) {
    model::PartitionId id;
    for (const cluster::Partition* partition : before_.partitions_of(table)) {
      if (partition->range.from == covered.range.from) id = partition->id;
    }
    if (covered.copy != nullptr && covered.copy->range.from == covered.range.from) id = covered.copy->partition;
    return id && !plan_.state.partitions.contains(id) ? id : model::PartitionId(plan_.state.allocated.partition++);
  }

  void add_partition(model::TableId table, const CoveredRange& covered) {
    cluster::Partition partition;
    partition.id = id_for(table, covered);
    partition.table = table;
    partition.range = covered.range;
    partition.first_leader = model::ReplicaId(plan_.state.allocated.replica++);
    partition.replicas.push_back({partition.first_leader, plan_.node});
    plan_.state.partitions.put(partition);
    plan_.partitions.push_back(
        {std::move(partition), covered.copy != nullptr ? std::optional(*covered.copy) : std::nullopt, is_current(covered.copy)});
  }

  const cluster::ClusterState& before_;
  RecoveryPlan& plan_;
  Replicas held_;  // that have lost nothing
  Replicas startable_;
  std::map<model::TableId, std::vector<const GroupCopy*>> by_table_;
};

std::map<model::NodeId, cluster::NodeRecord> nodes_after_recovery(const cluster::ClusterState& before,
                                                                  const model::NodeIdentity& self) {
  std::map<model::NodeId, cluster::NodeRecord> nodes;
  for (auto [id, node] : before.nodes) {
    if (node.phase == cluster::NodePhase::kLeaving) continue;
    node.phase = cluster::NodePhase::kAway;
    node.metadata_voter = node.condemned = false;
    // Nothing calls the old nodes: this may be a rehearsal on a copy, beside the real cluster.
    node.link_address = node.client_address = node.admin_address = {};
    nodes.emplace(id, std::move(node));
  }
  cluster::NodeRecord& member = nodes[self.id] = {};
  static_cast<model::NodeIdentity&>(member) = self;
  member.formats_min = cluster::kLogFormatVersionMin;
  member.formats_max = cluster::kLogFormatVersion;
  member.metadata_voter = before.active_version >= cluster::kVotersFormatVersion;
  return nodes;
}

// The archive may have changes that the recovered tables lack. Those timelines end, and stay restorable. The next ones
// continue the same history, as after any gap. Unless the records are `current`, they do not say when a timeline may expire.
cluster::DocumentSet documents_after_recovery(const cluster::DocumentSet& before, bool current, model::Stamp now) {
  cluster::DocumentSet documents = before;
  documents.apply(cluster::set_moves_paused(false));  // or the only copy would never be replicated
  before.list(model::DocumentKind::kRecovery, {}, [&](const std::string& uuid, const std::string& document) {
    if (auto recovery = api::decode_recovery(document); recovery && recovery->on()) {
      api::begin_timeline(*recovery, /*owned=*/true, now);
      recovery->earlier.back().owned = current;
      documents.apply(api::put_recovery(uuid, *recovery));
    }
    return true;
  });
  return documents;
}

// The tables may lack lines that a bulk put has counted. It writes no manifest, which in a rehearsal would replace the real one.
void fail_bulk_puts(const cluster::ClusterState& before, model::Stamp now, RecoveryPlan& plan) {
  before.documents.list(model::DocumentKind::kBulkPut, {}, [&](const std::string& id, const std::string& document) {
    auto record = api::decode_bulk_record(id, document);
    if (!record || record->status != api::TransferStatus::kInProgress) return true;
    record->progress.failure_code = "InternalServerError";
    record->progress.failure_message =
        "The data was recovered or repaired, so the table may have more or fewer lines than are counted";
    api::Effects effects;
    api::end_bulk_put(cluster::StateView(before), *record, now, effects);
    for (const model::DocumentChange& change : effects.documents) plan.state.documents.apply(change);
    plan.state.documents.apply(api::put_bulk_record(*record));
    return true;
  });
}

// The copies may lack writes that other regions never send again, and deletions whose tombstones are gone. And in a rehearsal
// they would act for the real replica. Under a new id the table is unknown to the other members, so they remove it.
model::Table leave_global_table(const cluster::ClusterState& before, model::Table table, model::Stamp now, RecoveryPlan& plan) {
  const cluster::ClusterId& cluster_id = plan.state.cluster_id;
  const std::string seed = std::string(cluster_id.begin(), cluster_id.end()) + table.name;
  const uint64_t id = model::checksum_of({seed}) >> (64 - api::kGlobalIdBits) | 1;
  const std::string region = table.replication->find(table.replication->self)->region;
  const api::Definition alone = api::sole_definition(table, region, id, id);
  std::vector<model::DocumentChange> changes{api::put_promise(table.name, std::nullopt)};
  api::follow_definition(cluster::StateView(before), &alone, alone, region, now, table, changes);
  for (const model::DocumentChange& change : changes) plan.state.documents.apply(change);
  table.replication->journal = {};
  plan.were_global.push_back(table.name);
  return table;
}

std::string recovery_time_text(model::Stamp stamp) { return policy::iso_time(stamp.seconds()); }

}  // namespace

RecoveryPlan plan_recovery(const cluster::ClusterState& before, const GroupCopy& metadata, const std::vector<GroupCopy>& copies,
                           const model::NodeIdentity& node, const cluster::ClusterId& new_id, model::Stamp now) {
  RecoveryPlan plan;
  plan.node = node.id;
  plan.metadata = metadata;
  plan.state.cluster_id = new_id;
  plan.state.active_version = before.active_version;
  plan.state.nodes = nodes_after_recovery(before, node);
  RecoveryPlanner planner(before, copies, plan);
  plan.state.documents = documents_after_recovery(before.documents, plan.metadata_current, now);
  fail_bulk_puts(before, now, plan);
  for (const auto& [name, table] : before.tables) {
    // A voter that may have forgotten a vote or an entry must never vote again.
    if (table.journal) continue;
    if (table.strong() && table.replication->witness()) {
      plan.state.documents.apply(api::put_promise(name, std::nullopt));
      continue;
    }
    planner.add_table(table.global() ? leave_global_table(before, table, now, plan) : table);
  }
  return plan;
}

std::string describe_former_replicas(const RecoveryPlan& plan) {
  std::string text;
  for (const std::string& name : plan.were_global) {
    text += "Table " + name + " stops replicating and becomes independent. To rejoin, save the writes that were not sent " +
            "yet, delete it here, and add the replica again from another region.\n";
  }
  return text;
}

std::string describe_recovery(const RecoveryPlan& plan, const std::vector<std::string>& folders) {
  std::vector<std::vector<std::string>> rows{{"table", "partition", "best copy", "its last change"}};
  rows.push_back({"(tables, users, settings)", "-", folders[plan.metadata.folder], recovery_time_text(plan.metadata.stamp)});
  size_t lost = 0;
  for (const auto& [partition, source, current] : plan.partitions) {
    const model::Table& table = *plan.state.find(partition.table);
    if (table.hidden()) continue;
    lost += source ? 0 : 1;
    rows.push_back({table.name, std::to_string(partition.id.value), source ? folders[source->folder] : "NONE: ITS ITEMS ARE LOST",
                    source ? recovery_time_text(source->stamp) : "-"});
  }
  std::string text = columns(rows) + "\n";
  if (lost != 0)
    text += "Partitions without a copy start empty: " + std::to_string(lost) + ". Restore their tables from a backup.\n";
  return text + describe_former_replicas(plan) +
         "What only the missing nodes had is lost, even if it was acknowledged:\n"
         "  - writes after the last change of each copy;\n"
         "  - later changes of tables, users, policies, triggers and encryption keys. Repeat those that took rights away.\n"
         "Writes that were under way may take effect.\n";
}

}  // namespace stator::server
