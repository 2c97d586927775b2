// What replicas tell their node, on the thread that runs them.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/metadata/membership.h"
#include "actors/node/replica_manager.h"
#include "actors/runtime/clock.h"
#include "actors/upkeep/partition_upkeep.h"
#include "cluster/items/item_machine.h"

namespace stator::actors {

void announce_synced_items(const ClusterView& view, NodeHealth& health,
                           const storage::Result<std::vector<storage::SyncedIndex>>& synced) {
  if (!synced.ok()) {
    // Replicas would learn of it with their next batch, but there may be none.
    spdlog::critical("{}", synced.error().text());
    return health.fail(synced.error().text());
  }
  WakeBatch together;  // so that the cuts of their logs share a sync
  for (const storage::SyncedIndex& index : *synced) {
    if (index.replica.partition == model::PartitionId{}) {
      if (view.metadata.started) view.metadata.mailbox->push(ItemsSynced{index.index});
    } else if (const auto mailbox = view.replicas.find(index.replica)) {  // not an earlier replica's index: its log was another
      mailbox->push(ItemsSynced{index.index});
    }
  }
}

void ReplicaManager::notify_job_actors() const {
  for (JobActor* actor : parts_.job_actors) actor->state_changed();
}

ReplicaEvents ReplicaManager::metadata_events() {
  MetadataGroup& group = view_.metadata;
  ReplicaEvents events;
  events.serving_changed = [this, &group](const cluster::Replica& replica) {
    group.serving = replica.serving();
    configure_metadata(replica);
    replica.serving() ? reconcile(group.machine->state()) : notify_job_actors();
    if (view_.alone()) return;
    parts_.reports.announce({model::PartitionId{}, replica.node().term(), replica.serving(), {}, {}, false});
    if (replica.serving() && !group.machine->state()->bootstrapped()) record_bootstrap();
  };
  events.state_changed = [this, &group](cluster::Replica& replica) {
    configure_metadata(replica);
    // A cluster of one is still replaying its log until it serves, and the states on the way may be obsolete.
    if (!view_.alone() || replica.serving()) reconcile(group.machine->state());
  };
  events.applied = [this, &group](const cluster::Replica& replica) {
    group.applied = replica.applied_index();
    view_.barrier.applied(replica.applied_index());
  };
  events.role_changed = [this, &group](const raft::SoftState& soft) {
    const bool elected = soft.role == raft::Role::kLeader && soft.term != group.term;
    if (elected) parts_.metrics.elections_total.Increment();
    if (elected && soft.term > 1 && !view_.alone()) view_.monitor.count_leader_change();
    group.term = soft.term;
  };
  events.turned = [this, &group](const cluster::Replica& replica, const ReplicaContact& contact) {
    if (contact.heard) metadata_contact_ms_ = steady_millis();
    group.awake = !replica.resting();
    if (group.awake) view_.ticks.raise();
    group.leader = replica.leader().value;
    group.committed = std::max<raft::Index>(contact.committed, replica.node().commit_index());
    view_.leaders.set_metadata_members(replica.applied_state().membership);
    if (const std::optional<ReplicationLag> lag = replication_lag(replica, contact)) group.complete = lag->complete;
  };
  events.failed = [this](const std::string& why) { parts_.health.fail("the metadata group failed: " + why); };
  return events;
}

// A leader that serves has applied all that was committed before its term, so its own state says who belongs to group 0.
void ReplicaManager::configure_metadata(const cluster::Replica& replica) const {
  const ClusterView::StatePtr state = view_.metadata.machine->state();
  if (!state->bootstrapped()) return;
  Reconfigure group{{}, 0, state->active_version};
  if (replica.serving()) {
    group.members = state->wished_metadata_members();
    group.term = replica.node().term();
  }
  view_.metadata.mailbox->push(std::move(group));
}

// Group 0's first leader writes the cluster's members into its log.
void ReplicaManager::record_bootstrap() const {
  const std::optional<storage::ClusterFile> file = view_.members.file();
  if (!file) return;
  cluster::Bootstrap bootstrap;
  bootstrap.cluster_id = file->cluster_id;
  const std::map<model::NodeId, net::LinkIdentity> peers = view_.connections.peers();
  for (const model::NodeIdentity& member : file->members) {
    cluster::NodeRecord node = initial_node_record(member);
    const auto peer = peers.find(node.id);
    node.formats_max = peer == peers.end() ? view_.formats_max : peer->second.formats_max;
    bootstrap.nodes.push_back(std::move(node));
  }
  view_.metadata.submit(std::move(bootstrap), [](const api::Result<api::Answer>& result) {
    if (!result.ok()) spdlog::warn("the cluster is not recorded yet: {}", result.error().message);
  });
}

ReplicaEvents ReplicaManager::partition_events(const std::shared_ptr<PartitionPort>& port) {
  ReplicaEvents events;
  events.serving_changed = [this, port](const cluster::Replica& replica) {
    const auto& table = static_cast<const cluster::ItemMachine&>(replica.machine()).table();
    if (table && table->deleted != model::Stamp{}) port->held->deleted = true;
    port->held->strong.store(table && table->strong(), std::memory_order_release);
    port->serves_alone.store(replica.serves_alone(), std::memory_order_release);
    port->serving.store(replica.serving(), std::memory_order_release);
    view_.alone() ? parts_.health.check_serving() : announce(*port, replica);
    if (view_.alone()) parts_.router.leaders_changed({port->partition()});  // calls may wait for a new half
  };
  events.elected = [this, port](cluster::Replica& replica) {
    return std::make_unique<PartitionUpkeep>(upkeep_services_, port->partition(), replica, *port->upkeep);
  };
  events.applied = [this, port](const cluster::Replica& replica) {
    const auto& machine = static_cast<const cluster::ItemMachine&>(replica.machine());
    if (machine.table() && machine.table()->deleted != model::Stamp{}) port->held->deleted = true;
    port->held->strong.store(machine.table() && machine.table()->strong(), std::memory_order_release);
    const uint64_t changes = machine.changes_shown();
    const uint64_t before = port->changes.exchange(changes, std::memory_order_relaxed);
    if (changes != before && replica.serving())
      parts_.metrics.stream_records_written_total.Increment(static_cast<double>(changes - before));
    port->items.store(replica.applied_state().items, std::memory_order_relaxed);
    port->bytes.store(replica.applied_state().bytes, std::memory_order_relaxed);
    port->set_local_counts(replica.applied_state().local_indexes);
    port->applied.store(replica.applied_index(), std::memory_order_release);
  };
  events.role_changed = [this, port](const raft::SoftState& soft) {
    port->term = soft.term;
    const raft::Term leads_in = soft.role == raft::Role::kLeader ? soft.term : 0;
    const raft::Term led_in = port->lead_term.exchange(leads_in);
    const bool elected = leads_in != 0 && led_in == 0;
    if (elected) parts_.metrics.elections_total.Increment();
    if (elected && port->leader_heard_ms != 0) view_.monitor.count_leader_change();
  };
  if (!view_.alone()) {
    events.turned = [this, port](const cluster::Replica& replica, const ReplicaContact& contact) {
      partition_turned(port, replica, contact);
    };
  }
  events.split = [this, port](const cluster::Replica& replica, const model::KeyRange& range, uint32_t epoch) {
    port->held->set(range, epoch);
    port->split_wish.forget();
    if (replica.leads()) view_.monitor.count_split();
    spdlog::info("partition {} has split: range epoch {}", port->partition().value, epoch);
    if (view_.alone()) {
      record_local_split(*port);
    } else if (replica.serving()) {
      announce(*port, replica);
    }
    reconcile(nullptr);  // the new half may be waiting
    delete_orphaned_halves(port->partition());
  };
  events.installed = [this, port](const storage::PartitionState& state) {
    port->set_space(state.space);
    if (port->held->epoch() == state.applied.range_epoch) return;
    port->held->set(state.applied.range, state.applied.range_epoch);
    reconcile(nullptr);  // what was split off meanwhile may open
  };
  events.closed = [this, port](const storage::PartitionState& state) {
    port->term = 0;
    port->awake = false;
    if (port->dropped) partition_closed(state);
  };
  events.failed = [this, id = port->partition()](const std::string& why) {
    parts_.health.fail("partition " + std::to_string(id.value) + " failed: " + why);
  };
  return events;
}

void ReplicaManager::partition_turned(const std::shared_ptr<PartitionPort>& port, const cluster::Replica& replica,
                                      const ReplicaContact& contact) {
  if (contact.heard) port->leader_heard_ms.store(steady_millis(), std::memory_order_relaxed);
  port->committed.store(std::max<raft::Index>(contact.committed, replica.node().commit_index()), std::memory_order_release);
  port->voter.store(raft::is_voter(replica.node().membership(), port->replica()), std::memory_order_release);
  port->leader.store(replica.leader().value, std::memory_order_relaxed);
  port->awake = !replica.resting();
  if (port->awake) {
    awake_.add(port);
    view_.ticks.raise();
  }
  // Others may join while it serves, and from the first of them on reads need a confirmation.
  port->serves_alone.store(replica.serves_alone(), std::memory_order_release);
  std::optional<ReplicationLag> lag = replication_lag(replica, contact);
  if (!lag) return;
  port->lag.store(lag->entries, std::memory_order_relaxed);
  const bool other_members = port->set_group({replica.applied_state().membership, std::move(lag->members)});
  port->complete.store(lag->complete, std::memory_order_release);
  const cluster::SnapshotTransfers& snapshots = replica.snapshots();
  if (lag->complete) port->copied_bytes_when_complete = snapshots.copied_bytes();
  port->copied_bytes.store(snapshots.copied_bytes() - port->copied_bytes_when_complete, std::memory_order_relaxed);
  port->sends_snapshot.store(snapshots.is_sending(), std::memory_order_relaxed);
  // A move has advanced, and group 0's leader is waiting for the report.
  if (other_members && replica.serving()) announce(*port, replica);
}

void ReplicaManager::announce(const PartitionPort& port, const cluster::Replica& replica) const {
  parts_.reports.announce(port.leadership(replica.node().term(), replica.serving(), replica.applied_state().membership));
}

}  // namespace stator::actors
