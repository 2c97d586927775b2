// Replicas are opened, closed and deleted, and the routes follow.
#include "actors/node/replica_manager.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <set>
#include <utility>

#include "actors/metadata/membership.h"
#include "actors/node/copy_admission.h"
#include "actors/partition/partition_actor.h"
#include "actors/replica/replica_room.h"
#include "actors/replica/turn_pass.h"
#include "actors/runtime/clock.h"
#include "actors/runtime/row_sender.h"
#include "actors/upkeep/partition_upkeep.h"
#include "api/internal/index_built.h"
#include "api/internal/requirements.h"
#include "cluster/items/item_machine.h"
#include "cluster/metadata/planner/needed_splits.h"
#include "cluster/metadata/planner/plan_rules.h"
#include "cluster/metadata/split_plan.h"
#include "cluster/metadata/state_view.h"

namespace stator::actors {
namespace {

constexpr size_t kQueuedOpensMax = 100;  // replicas of one state that wait for a reader to open them
constexpr auto kUpkeepCallTimeout = std::chrono::seconds(2);
constexpr std::chrono::seconds kConfirmationTimeout{5};
constexpr char kStateNotConfirmed[] = "The metadata's leader did not confirm this node's state in time";

const cluster::ItemMachine& machine_of(const cluster::Replica& partition) {
  return static_cast<const cluster::ItemMachine&>(partition.machine());
}

model::PartitionTotals partition_totals(const ClusterView& view, model::PartitionId id) {
  if (const auto port = view.replicas.find(id).port) return port->totals();
  const std::optional<cluster::Leaders::Leader> leader = view.leaders.details(id);
  return leader ? leader->totals : model::PartitionTotals{};
}

// A state that places a replica on a new node also has what was required when it joined, so such a node never gets an item. A
// single process receives nothing before it has settled its requirements.
bool would_store_in_clear(const NodeOptions& options, const cluster::ClusterState& state) {
  if (options.encrypted || options.in_memory || !options.cluster) return false;
  return api::find_requirements(cluster::StateView(state)).required.is_strongest(model::Protection::kEncryptData);
}

// check_local_splits() repeats what fails.
void submit_split_step(const MetadataGroup& metadata, cluster::MetadataCommand command) {
  metadata.submit(std::move(command), [](const api::Result<api::Answer>& result) {
    if (!result.ok()) spdlog::debug("a split continues later: {}", result.error().message);
  });
}

// A table has one split at a time, so that each is counted before the next. Global tables keep the partitions that they have.
bool may_split_locally(const cluster::ClusterState& state, model::TableId id) {
  const model::Table* table = state.find(id);
  return table != nullptr && !table->replication &&
         std::ranges::none_of(state.partitions_of(id), [](const auto* partition) { return partition->split.has_value(); });
}

}  // namespace

// --- What replicas tell their node, on the thread that runs them

class ReplicaManager::MetadataOwner final : public ReplicaOwner {
 public:
  explicit MetadataOwner(ReplicaManager& manager) : manager_(manager) {}

  void handle(const cluster::Replica& replica, const ReplicaEvent& event) override {
    std::visit([&](const auto& kind) { on(replica, kind); }, event);
  }

 private:
  void on(const cluster::Replica& /*replica*/, const event::RoleChanged& changed) {
    const bool elected = changed.soft.role == raft::Role::kLeader && changed.soft.term != group_.term();
    if (elected) parts_.metrics.elections_total.Increment();
    if (elected && changed.soft.term > 1 && !view_.alone()) view_.monitor.count_leader_change();
    group_.publish_role(changed.soft);
  }
  void on(const cluster::Replica& replica, event::ServingChanged /*changed*/) {
    group_.publish_serving(replica.serving(), replica.serves_alone());
    manager_.configure_metadata(replica);
    replica.serving() ? manager_.reconcile(group_.machine->state()) : manager_.notify_job_actors();
    if (view_.alone()) return;
    parts_.reports.announce({model::PartitionId{}, replica.node().term(), replica.serving(), {}, {}, false});
    if (replica.serving() && !group_.machine->state()->bootstrapped()) manager_.record_bootstrap();
  }
  void on(const cluster::Replica& replica, event::StateChanged /*changed*/) {
    manager_.configure_metadata(replica);
    // A cluster of one is still replaying its log until it serves, and the states on the way may be obsolete.
    if (!view_.alone() || replica.serving()) manager_.reconcile(group_.machine->state());
  }
  void on(const cluster::Replica& replica, event::Applied /*applied*/) {
    group_.publish_applied(replica.applied_index());
    view_.barrier.applied(replica.applied_index());
  }
  void on(const cluster::Replica& replica, const event::TurnEnded& turn) {
    // The view outlives the ticker's list, which therefore need not own the group.
    if (group_.publish_turn(turn) && !view_.alone()) manager_.awake_.add({std::shared_ptr<void>(), &group_});
    if (turn.is_awake) view_.ticks.raise();
    view_.leaders.set_metadata_members(replica.applied_state().membership);
    group_.publish_group(replica, turn.ticked);
  }
  void on(const cluster::Replica& /*replica*/, const event::Failed& failed) {
    parts_.health.fail("the metadata group failed: " + failed.why);
  }
  void on(const cluster::Replica& /*replica*/, const event::Closed& /*closed*/) {}  // only with the node

  ReplicaManager& manager_;
  const Parts& parts_ = manager_.parts_;
  ClusterView& view_ = manager_.view_;
  MetadataGroup& group_ = view_.metadata;
};

// Each event is published in the port first, and then told to the rest of the node.
class ReplicaManager::PartitionOwner final : public ReplicaOwner {
 public:
  PartitionOwner(ReplicaManager& manager, std::shared_ptr<PartitionPort> port) : manager_(manager), port_(std::move(port)) {}

  void handle(const cluster::Replica& replica, const ReplicaEvent& event) override {
    std::visit([&](const auto& kind) { on(replica, kind); }, event);
  }
  // The partitions of a single process get no ticks, and have no group to report on.
  bool follows_turns() const override { return !view_.alone(); }
  OwnedForTerm begin_term(cluster::Replica& replica) override {
    return {std::make_unique<PartitionUpkeep>(manager_.upkeep_services_, port_->partition(), replica, *port_->upkeep()),
            view_.led.add(port_)};
  }

 private:
  void on(const cluster::Replica& /*replica*/, const event::RoleChanged& changed) {
    if (!port_->publish_role(changed.soft)) return;
    parts_.metrics.elections_total.Increment();
    if (port_->leader_contact_ms() != 0) view_.monitor.count_leader_change();
  }
  void on(const cluster::Replica& replica, event::ServingChanged /*changed*/) {
    port_->held()->publish_table(machine_of(replica).table());
    port_->publish_serving(replica.serving(), replica.serves_alone());
    view_.alone() ? parts_.health.check_serving() : announce(replica);
    if (view_.alone()) parts_.router.leaders_changed({port_->partition()});  // calls may wait for a new half
  }
  void on(const cluster::Replica& /*replica*/, event::StateChanged /*changed*/) {}  // requests must wait for Applied
  void on(const cluster::Replica& replica, const event::Applied& applied) {
    // The range and the space change before the index lets a read through that depends on them.
    for (const NewRange& split : applied.splits) follow_split(replica, split);
    if (applied.installed) follow_snapshot(*applied.installed);
    const cluster::ItemMachine& machine = machine_of(replica);
    port_->held()->publish(machine.table(), machine.locks().filter());
    const uint64_t before = std::exchange(changes_shown_, machine.changes_shown());
    if (changes_shown_ != before && replica.serving())
      parts_.metrics.stream_records_written_total.Increment(static_cast<double>(changes_shown_ - before));
    port_->publish_applied(replica.applied_index(), replica.applied_state());
  }
  void on(const cluster::Replica& replica, const event::TurnEnded& turn) {
    if (port_->publish_turn(turn)) manager_.awake_.add(port_);
    if (turn.is_awake) view_.ticks.raise();
    // If a move has advanced, group 0's leader is waiting for the report.
    if (port_->publish_group(replica, turn.ticked) && replica.serving()) announce(replica);
  }
  void on(const cluster::Replica& /*replica*/, const event::Failed& failed) {
    parts_.health.fail("partition " + std::to_string(port_->partition().value) + " failed: " + failed.why);
  }
  void on(const cluster::Replica& /*replica*/, const event::Closed& closed) {
    port_->publish_closed();
    if (port_->is_dropped()) manager_.partition_closed(closed.state);
  }

  void follow_split(const cluster::Replica& replica, const NewRange& split) const {
    port_->held()->set(split.range, split.epoch);
    port_->split_wish().forget();
    if (replica.leads()) view_.monitor.count_split();
    spdlog::info("partition {} has split: range epoch {}", port_->partition().value, split.epoch);
    if (view_.alone()) {
      manager_.record_local_split(*port_);
    } else if (replica.serving()) {
      announce(replica);
    }
    manager_.reconcile(nullptr);  // the new half may be waiting
    manager_.delete_orphaned_halves(port_->partition());
  }
  void follow_snapshot(const storage::PartitionState& state) const {
    port_->publish_space(state.space);
    if (port_->held()->epoch() == state.applied.range_epoch) return;
    port_->held()->set(state.applied.range, state.applied.range_epoch);
    manager_.reconcile(nullptr);  // what was split off meanwhile may open
  }
  void announce(const cluster::Replica& replica) const {
    parts_.reports.announce(port_->leadership(replica.node().term(), replica.serving(), replica.applied_state().membership));
  }

  ReplicaManager& manager_;
  const Parts& parts_ = manager_.parts_;
  ClusterView& view_ = manager_.view_;
  const std::shared_ptr<PartitionPort> port_;
  uint64_t changes_shown_ = 0;  // ItemMachine::changes_shown() at the last Applied
};

// --- Opening and closing

ReplicaManager::ReplicaManager(const NodeOptions& options, Parts parts)
    : parts_(std::move(parts)), view_(parts_.view), options_(options) {
  if (view_.alone() && options_.splits.splits_by_load()) parts_.router.expect_splits();
}

std::vector<Job> ReplicaManager::jobs() {
  Job reopen{.kind = "replica_open", .interval = kUpkeepInterval, .paced = true, .step = [this](const JobStep&) {
               if (open_failed_.exchange(false)) reconcile(nullptr);
             }};
  if (view_.alone()) {
    Job split{.kind = "split_check", .interval = 2 * kUpkeepInterval, .paced = true, .step = [this](const JobStep&) {
                check_local_splits();
              }};
    return {reopen, split};
  }
  return {
      cluster_job(view_, 10, {.kind = "state_confirmation", .step = [this](const JobStep& s) { confirm_state(s); }}),
      cluster_job(view_, 10, {.kind = "leader_confirmation", .step = [this](const JobStep& s) { confirm_leaderships(s); }}),
      cluster_job(view_, 10, reopen),
  };
}

void ReplicaManager::tick_raft() {
  if (!view_.metadata.started || view_.is_stopping()) return;
  TurnPass together;
  awake_.tick(view_.config.cluster->tick);
  if (!awake_.empty()) view_.ticks.raise();
}

void ReplicaManager::close_all() {
  view_.metadata.mailbox()->close();
  for (const HeldReplicas::Held& held : view_.replicas.stop()) held.mailbox->close();
  view_.leaders.clear();
  awake_.clear();
}

model::Result<void, std::string> ReplicaManager::start_metadata(model::ReplicaId self, const raft::Membership& members,
                                                                bool campaign) {
  storage::Store& store = *parts_.storage.store;
  const storage::RecoveredReplica* recovered = nullptr;
  for (const storage::RecoveredReplica& replica : store.recovered()) {
    if (replica.address.partition == model::PartitionId{} && replica.address.replica == self) recovered = &replica;
  }
  cluster::Placement placement;
  placement.cluster_id = store.folder().incarnation();
  placement.nodes = {view_.self()};
  placement.partitions_per_table = options_.partitions_per_table;
  placement.spaces_ttl_changes = options_.spaces_ttl_changes;
  placement.in_memory = options_.in_memory;
  placement.master_keys = options_.master_keys;
  placement.stream_retention_micros = options_.stream_retention_micros;
  if (!view_.alone()) {
    placement.live = [&view = view_](model::NodeId node) {
      return node == view.self() || (view.connected(node) && !view.verdict_of(node).has(cluster::Impairment::kNodeHung));
    };
    placement.observe = [&view = view_](const cluster::ClusterState& state, bool with_groups, cluster::Sight& sight) {
      sight = observe_nodes(view, state);
      if (with_groups) view.leaders.see(state, sight);
      for (auto& [id, node] : sight.nodes) node.awaits_report = false;  // a new table cannot wait for a disk's size
    };
  }
  const auto totals = [&view = view_](model::PartitionId id) { return partition_totals(view, id); };
  auto opened = open_metadata(replica_services(), self, members, std::move(placement), totals, recovered);
  if (!opened.ok()) return model::Failure(opened.error().text());
  MetadataGroup& group = view_.metadata;
  group.machine = static_cast<cluster::MetadataMachine*>(&opened->replica->machine());
  ClusterView::StatePtr state = group.machine->state();
  group.publish_applied(opened->state.applied.index);
  if (state->bootstrapped() && state->active_version > view_.config.formats_max) {
    const cluster::NodeRecord* record = state->find(view_.self());
    return model::Failure("the cluster writes format " + std::to_string(state->active_version) +
                          ", and this version reads up to " + std::to_string(view_.config.formats_max) +
                          ": start the node with a version that reads it" + (record ? ", such as " + record->version : ""));
  }
  // Before the first replica runs. Even that of a single process may vote, for another region.
  if (auto committed = parts_.storage.commit(); !committed.ok()) return committed;
  group.started = true;
  // With peers, the stored state is the best there is until group 0 says more. Alone, the rest of the log may still revoke it.
  if (!view_.alone() && options_.state_opened) options_.state_opened(*state);
  if (!view_.alone()) reconcile(std::move(state));
  view_.barrier.applied(group.applied());  // after the routes: those who wait for the barrier go by them
  parts_.transport.listen(model::PartitionId{}, group.mailbox());
  auto driver = std::make_unique<ReplicaDriver>(replica_services(), std::move(opened->state), group.mailbox(),
                                                std::move(opened->replica), std::make_unique<MetadataOwner>(*this));
  spawn_partition_actor(parts_.workers, std::move(driver));
  if (campaign) group.mailbox()->push(Campaign{});
  return {};
}

void ReplicaManager::reconcile(ClusterView::StatePtr state) {
  const os::MutexLock lock(reconcile_mutex_);
  if (view_.is_stopping()) return;
  const bool alone = view_.alone();
  const bool is_new = state != nullptr;
  if (is_new && options_.state_changed && (alone || view_.metadata.confirmed)) options_.state_changed(state);
  if (is_new) parts_.router.insights().follow(*state);
  HeldReplicas::Changes changes = view_.replicas.follow(std::move(state), view_.self(), alone, parts_.storage.store->items());
  if (is_new) notify_job_actors();
  if (!changes.state) return;
  view_.leaders.forget(changes.gone);
  for (const HeldReplicas::Held& held : changes.closing) parts_.transport.forget(held.partition);
  if (changes.reroute) publish_routes();
  for (const model::PartitionId parent : changes.split) delete_orphaned_halves(parent);
  parts_.router.leaders_changed(changes.split);  // calls that wait for the new half now know where to go
  // partition_closed() follows when the actor has ended.
  for (const HeldReplicas::Held& held : changes.closing) held.mailbox->close();
  for (auto& [mailbox, group] : changes.groups) mailbox->push(std::move(group));
  for (auto& [mailbox, table] : changes.tables) mailbox->push(Configure{std::move(table)});
  for (const auto& [upkeep, partition, term, confirmed] : changes.told)
    upkeep->set_desired_split(term, confirmed ? cluster::split_of(*partition) : std::nullopt, partition->range_epoch);
  // With peers this state may be old, so deleting waits for confirm_state().
  if (alone && !std::exchange(leftovers_deleted_, true)) delete_leftovers(*changes.state);
  if (!changes.opening->empty() && would_store_in_clear(options_, *changes.state)) {
    // They are looked at again with the next state.
    for (const auto& [partition, table] : std::exchange(*changes.opening, {})) view_.replicas.give_up(partition.id);
  }
  for (const model::PartitionId id : postpone_copies_without_room(view_, parts_.storage, *changes.opening)) {
    view_.replicas.give_up(id);
    open_failed_ = true;
  }
  for (size_t i = 0; i < std::min(changes.opening->size(), kQueuedOpensMax); ++i) open_in_background(changes.opening, i);
  parts_.health.check_serving();
}

// The lock makes the newest routes come last. A replica that has just opened needs no new routes: they have
// its slot already.
void ReplicaManager::publish_routes() {
  const ClusterView::StatePtr state = view_.state();
  if (!state || view_.is_stopping()) return;
  if (!view_.alone()) {
    auto places = std::make_shared<ReplicaPlaces>();
    if (const auto file = view_.members.file()) {
      for (const model::NodeIdentity& member : file->members) places->metadata.emplace(member.metadata_replica, member.id);
    }
    for (const auto& [id, node] : state->nodes) places->metadata.emplace(node.metadata_replica, id);
    places->partitions = state->partitions;
    parts_.transport.publish(std::move(places));
  }
  parts_.router.publish(view_.leaders.update(view_.self(), view_.alone()));
}

// Opens the replica at `at`, and queues the one that is kQueuedOpensMax further on. So a start with thousands of replicas does
// not fill the readers' queue, and requests do not wait for all of them.
void ReplicaManager::open_in_background(const std::shared_ptr<const HeldReplicas::Opening>& all, size_t at) {
  const bool accepted = parts_.storage.readers->try_submit([this, all, at] {
    if (at + kQueuedOpensMax < all->size()) open_in_background(all, at + kQueuedOpensMax);
    const auto& [partition, table] = (*all)[at];
    const cluster::ReplicaPlace* place = place_on(view_.self(), partition);
    // A later state has its successor, and delete_leftovers() deletes it.
    if (std::ranges::count(options_.replaced_replicas, place->id) != 0) return view_.replicas.give_up(partition.id);
    auto stored = parts_.storage.store->replica({partition.id, place->id});
    if (!stored.ok()) return start_partition(partition, model::Failure(stored.error()), table);
    const bool known = stored->log || stored->state;
    start_partition(partition, open_partition(replica_services(), partition, *place, known ? &*stored : nullptr), table);
  });
  if (accepted) return;
  for (; at < all->size(); at += kQueuedOpensMax) view_.replicas.give_up((*all)[at].first.id);
  open_failed_ = true;
}

void ReplicaManager::start_partition(const cluster::Partition& partition, storage::Result<OpenedReplica> opened,
                                     const model::Table& table) {
  const model::PartitionId id = partition.id;
  const cluster::ReplicaPlace& place = *place_on(view_.self(), partition);
  if (!opened.ok() && view_.alone() && opened.error().code == storage::ErrorCode::kCorruption)
    return keep_closed(partition, table, opened.error());
  if (!opened.ok()) {
    if (!view_.alone() && opened.error().code == storage::ErrorCode::kIo)
      return parts_.health.end_process("partition " + std::to_string(id.value) + " cannot be read: " + opened.error().text());
    if (opened.error().code != storage::ErrorCode::kRemoved)
      return parts_.health.fail("partition " + std::to_string(id.value) + " cannot be opened: " + opened.error().text());
    // An old state was replayed, and a later one revokes it.
    spdlog::info("partition {} is not opened: {}", id.value, opened.error().text());
    return view_.replicas.give_up(id);
  }
  const std::shared_ptr<ReplicaMailbox> mailbox = view_.replicas.find(id).mailbox;
  if (view_.is_stopping() || !mailbox) return;
  const auto port = make_port(opened->state, partition, mailbox, /*damaged=*/false);
  auto& machine = static_cast<cluster::ItemMachine&>(opened->replica->machine());
  port->held()->publish(machine.table(), machine.locks().filter());
  if (partition.split) parts_.router.expect_splits();  // it began before a restart, perhaps with other settings
  // Before reconcile() can find the port and undo these.
  if (!view_.alone()) awake_.add(port);
  parts_.transport.listen(id, mailbox);
  const std::optional<bool> outdated = view_.replicas.opened(partition, port);
  if (!outdated) return parts_.transport.forget(id);  // the node is stopping
  machine.limit_writes(parts_.throttle.writes_of(id, port->held()));
  machine.limit_space(port->room());
  ReplicaServices services = replica_services();
  services.room = port->room();
  // Its table was just created, or it was split off.
  const bool never_led = !place.late && (opened->state.applied.index == 0 || (opened->begun && partition.parent));
  auto driver = std::make_unique<ReplicaDriver>(services, std::move(opened->state), mailbox, std::move(opened->replica),
                                                std::make_unique<PartitionOwner>(*this, port));
  mailbox->push(Configure{table});
  const bool reluctant = view_.is_reluctant();
  if (view_.alone() || (never_led && partition.first_leader == place.id && !reluctant)) mailbox->push(Campaign{});
  if (reluctant) mailbox->push(BeReluctant{true});
  spawn_partition_actor(parts_.workers, std::move(driver));
  if (*outdated) reconcile(nullptr);
}

std::shared_ptr<PartitionPort> ReplicaManager::make_port(const storage::PartitionState& state,
                                                         const cluster::Partition& partition,
                                                         const std::shared_ptr<ReplicaMailbox>& mailbox, bool damaged) const {
  return std::make_shared<PartitionPort>(state, *parts_.storage.readers, mailbox,
                                         std::make_shared<UpkeepPort>(mailbox, partition.range_epoch),
                                         std::make_shared<ReplicaRoom>(*parts_.storage.disk), damaged);
}

// There is no other copy to wait for, and the other partitions can serve. It gets a port that refuses everything, because a table
// without one counts as not there.
void ReplicaManager::keep_closed(const cluster::Partition& partition, const model::Table& table, const storage::Error& damage) {
  parts_.storage.store->items().tell_damage("partition " + std::to_string(partition.id.value) + " of table " + table.name +
                                            " stays closed: " + damage.text());
  const std::shared_ptr<ReplicaMailbox> mailbox = view_.replicas.find(partition.id).mailbox;
  if (!mailbox) return;
  mailbox->close();
  storage::PartitionState state;
  state.partition = partition.id;
  state.replica = place_on(view_.self(), partition)->id;
  state.applied.range = partition.range;
  const auto port = make_port(state, partition, mailbox, /*damaged=*/true);
  if (view_.replicas.opened(partition, port).value_or(false)) reconcile(nullptr);
  parts_.health.check_serving();
}

// Its table was dropped, or it was replaced, and its actor has ended. Nothing writes to it any more, so its log and rows can go.
void ReplicaManager::partition_closed(const storage::PartitionState& state) {
  delete_replica({state.partition, state.replica}, state);
  if (view_.replicas.closed(state.partition)) reconcile(nullptr);  // its successor opens, or what was split off it
  if (state.applied.range_epoch > 1) delete_orphaned_halves(state.partition);
}

// A split may have left a new half here after its replica, or its table, had gone. Nobody will open that.
void ReplicaManager::delete_orphaned_halves(model::PartitionId parent) {
  const bool accepted = parts_.storage.readers->try_submit([this, parent] {
    auto states = parts_.storage.store->items().partition_states();
    if (!states.ok()) return;
    for (const storage::PartitionState& state : *states) {
      if (state.lineage.parent != parent || view_.is_stopping() || !view_.replicas.has_left({state.partition, state.replica}))
        continue;
      delete_replica({state.partition, state.replica}, state);
    }
  });
  if (!accepted) spdlog::debug("remains of partition {} are deleted at the next start", parent.value);
}

// What a crash left of dropped tables, and of replicas that moved. Deleting one a second time does no harm.
void ReplicaManager::delete_leftovers(const cluster::ClusterState& state) {
  for (const storage::RecoveredReplica& replica : parts_.storage.store->recovered()) {
    if (replica.address.partition == model::PartitionId{}) continue;
    const auto desired = state.partitions.find(replica.address.partition);
    if (desired != state.partitions.end()) {
      const cluster::ReplicaPlace* place = place_on(view_.self(), desired->second);
      if (place != nullptr && place->id == replica.address.replica) continue;
    }
    if (cluster::is_new_half(state, replica.address.partition)) continue;  // its split is not recorded yet
    if (view_.replicas.has(replica.address)) continue;                     // partition_closed() will delete it
    delete_replica(replica.address, replica.state);
  }
}

// Replica ids are never reused: the log keeps a minimum for the partition's next one. The state goes after the log, because a log
// without its state counts as damage.
void ReplicaManager::delete_replica(storage::ReplicaAddress address, std::optional<storage::PartitionState> state) {
  const auto warn = [address] {
    spdlog::warn("partition {} was dropped; its data stays on disk until the next start", address.partition.value);
  };
  storage::Submission removal;
  removal.update.replica = address;
  removal.update.remove_with_minimum = model::ReplicaId(address.replica.value + 1);
  removal.awaits_company = true;  // the removals of its table's other partitions
  removal.committed = [&node = parts_.storage, warn, state = std::move(state)](const storage::Result<void>& removed) {
    if (!removed.ok() || !state) return;
    storage::ApplyBatch batch;
    batch.gone.push_back(state->partition);
    batch.state = *state;
    storage::Applied applied = [&node, changes = storage::changes_of(*state)](const storage::Result<void>& gone) {
      if (gone.ok()) (void)node.store->changes().remove(changes);
    };
    if (!node.applier->try_apply(batch, applied)) warn();
  };
  if (!parts_.storage.committer->try_submit(removal)) warn();
}

ReplicaServices ReplicaManager::replica_services() const {
  const NodeStorage& node = parts_.storage;
  return {*node.store,
          *node.committer,
          *node.applier,
          *node.readers,
          view_.alone() ? nullptr : &parts_.transport,
          node.snapshots.get(),
          options_.collection_bytes_max,
          view_.config.formats_max,
          options_.log_cut_entries_min,
          node.memory};
}

UpkeepServices ReplicaManager::upkeep_services() const {
  NodeContext& context = parts_.context;
  monitoring::Metrics& metrics = parts_.metrics;
  const auto deadline = [] { return std::chrono::steady_clock::now() + kUpkeepCallTimeout; };
  UpkeepServices services{
      parts_.storage.store->items(), *parts_.storage.readers, parts_.standstill, {}, {}, parts_.storage.background.get(), {}, {}};
  services.lanes = &parts_.lanes;
  services.index_memory = parts_.storage.memory->indexes;
  services.lane_memory = parts_.storage.memory->regions;
  services.changes = &parts_.storage.store->changes();
  services.vectors = parts_.storage.vectors.get();
  services.waits = parts_.storage.waits.get();
  services.trusts_clock = [&context] { return context.trusts_clock(); };
  services.stream_retention_micros = options_.stream_retention_micros;
  services.keeps_stream_records = [&context] { return context.keeps_stream_records(); };
  services.index_lag = options_.index_lag;
  services.holds_expiry = options_.holds_expiry;
  services.build_read = [&metrics](uint64_t read, uint64_t skipped) {
    metrics.index_build_items_total.Increment(static_cast<double>(read));
    metrics.index_build_skipped_items_total.Increment(static_cast<double>(skipped));
  };
  services.ask_transaction = [&router = parts_.router, deadline](api::TransactionPhase phase,
                                                                 std::shared_ptr<const api::TransactionNames> names,
                                                                 std::vector<cluster::LockName> locks, net::Done done) {
    router.transactions().step(phase, std::move(names), std::move(locks), deadline(), std::move(done));
  };
  services.lock_settled = [&metrics] { metrics.transaction_recoveries_total.Increment(); };
  services.write_indexes = [&context, deadline](api::RequestPtr request, net::Done done) {
    context.execute(std::move(request), {}, deadline(), std::move(done));  // RequestForwarder encodes it
  };
  services.load_entries = [&context, deadline](const api::LoadRowsRequest& request, net::Done done) {
    send_rows(context, request, deadline(), std::move(done));
  };
  services.tell_tables = [&context, deadline](std::shared_ptr<api::Request> request, net::Done done) {
    context.execute(std::move(request), {}, deadline(), std::move(done));
  };
  return services;
}

void announce_synced_items(const ClusterView& view, NodeHealth& health,
                           const storage::Result<std::vector<storage::SyncedIndex>>& synced) {
  if (!synced.ok()) {
    // Replicas would learn of it with their next batch, but there may be none.
    spdlog::critical("{}", synced.error().text());
    return health.fail(synced.error().text());
  }
  TurnPass together;  // so that the cuts of their logs share a sync
  for (const storage::SyncedIndex& index : *synced) {
    if (index.replica.partition == model::PartitionId{}) {
      if (view.metadata.started) view.metadata.mailbox()->push(ItemsSynced{index.index});
    } else if (const auto mailbox = view.replicas.find(index.replica)) {  // not an earlier replica's index: its log was another
      mailbox->push(ItemsSynced{index.index});
    }
  }
}

void ReplicaManager::notify_job_actors() const {
  for (JobActor* actor : parts_.job_actors) actor->state_changed();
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
  view_.metadata.mailbox()->push(std::move(group));
}

// Group 0's first leader writes the cluster's members into its log.
void ReplicaManager::record_bootstrap() const {
  const std::optional<storage::ClusterFile> file = view_.members.file();
  if (!file) return;
  cluster::Bootstrap bootstrap;
  bootstrap.cluster_id = file->cluster_id;
  const auto peers = view_.peers.snapshot();
  for (const model::NodeIdentity& member : file->members) {
    cluster::NodeRecord node = initial_node_record(member);
    const auto& connection = peers->of(node.id).connection;
    node.formats_max = connection ? connection->identity.formats_max : view_.config.formats_max;
    bootstrap.nodes.push_back(std::move(node));
  }
  view_.metadata.submit(std::move(bootstrap), [](const api::Result<api::Answer>& result) {
    if (!result.ok()) spdlog::warn("the cluster is not recorded yet: {}", result.error().message);
  });
}

// --- Steps that wait until group 0's leader has confirmed the state
//
// After a power cut, group 0's state on disk can be more than a minute old (storage/items/applier.h).

// Once after the start. Leftovers of dropped tables are deleted, and users become known: one who was disabled while this node was
// down is never let in.
void ReplicaManager::confirm_state(const JobStep& step) {
  if (!view_.metadata_leader()) return;
  view_.barrier.wait(MetadataBarrier::Clock::now() + kConfirmationTimeout, 0, [this, step](Freshness freshness) {
    if (freshness != Freshness::kFresh) return step.fail(kStateNotConfirmed);
    step.finish_job();
    delete_leftovers(*view_.state());
    const os::MutexLock lock(reconcile_mutex_);
    view_.metadata.confirmed = true;
    if (options_.state_changed) options_.state_changed(view_.state());
  });
}

// An earlier leader of a partition may have followed a newer state than this node's. So a leader learns who should belong to its
// group only from a state that was confirmed after it began to lead.
void ReplicaManager::confirm_leaderships(const JobStep& step) {
  if (!view_.metadata_leader()) return;
  std::vector<HeldReplicas::Leadership> led = view_.replicas.unconfirmed();
  if (led.empty()) return;
  const auto deadline = MetadataBarrier::Clock::now() + kConfirmationTimeout;
  view_.barrier.wait(deadline, 0, [this, step, led = std::move(led)](Freshness freshness) {
    if (freshness != Freshness::kFresh) return step.fail(kStateNotConfirmed);
    view_.replicas.confirm(led);
    reconcile(nullptr);
  });
}

// --- Splits in a cluster of one (docs/internals/splits.md)
//
// There are no reports and no rebalancing there, so one job takes each step.

void ReplicaManager::check_local_splits() {
  // With the lock, the routes are as new as the state: the router knows of a split before the partition refuses anything for it.
  const os::MutexLock lock(reconcile_mutex_);
  const ClusterView::StatePtr state = view_.state();
  if (!state || view_.is_stopping()) return;
  cluster::Sight sight;
  sight.loads = view_.loads();
  sight.split_policy = view_.config.split_policy;
  std::vector<cluster::SplitPartition> needed = cluster::needed_splits(*state, {*state, sight.loads}, sight);
  if (!parts_.router.expects_splits()) {
    // Splitting begins with the next step, when the calls that the router has not kept are over.
    if (!needed.empty()) parts_.router.expect_splits();
    return;
  }
  std::set<model::TableId> tables;
  for (cluster::SplitPartition& split : needed) {
    const model::TableId table = state->partitions.at(split.partition).table;
    if (tables.size() < cluster::kSplitsMax && may_split_locally(*state, table) && tables.insert(table).second)
      submit_split_step(view_.metadata, std::move(split));
  }
  for (const auto& port : view_.led.serving()) {
    const cluster::Partition* partition = state->partitions.get(port->partition());
    if (partition == nullptr) continue;
    if (partition->split && port->held()->epoch() > partition->range_epoch) {
      record_local_split(*port);
    } else if (partition->split) {
      port->upkeep()->set_desired_split(port->lead_term(), cluster::split_of(*partition), partition->range_epoch);
    }
  }
}

void ReplicaManager::record_local_split(const PartitionPort& port) const {
  submit_split_step(view_.metadata, cluster::FinishSplit{port.partition(), port.held()->epoch()});
}

}  // namespace stator::actors
