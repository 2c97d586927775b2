// What a node does to make group 0's wishes true: replicas opened, closed, served.
#include <spdlog/spdlog.h>

#include <cstring>

#include "actors/runtime/clock.h"
#include "actors/node/node.h"
#include "actors/partition/partition_actor.h"
#include "api/internal/index_built.h"
#include "api/internal/index_writes.h"
#include "cluster/items/item_machine.h"
#include "cluster/metadata/split_plan.h"
#include "model/assert.h"

namespace stator::actors {
namespace {

constexpr size_t kOpeningMax = 100;  // replicas of one wish that wait for a reader to open them

bool is_first_leader(const cluster::Partition& partition, const cluster::ReplicaPlace& place) {
  return partition.first_leader == place.id;
}

}  // namespace

// Runs on the metadata actor: only compares, the work is done elsewhere.
void Node::reconcile(std::shared_ptr<const cluster::ClusterState> state) {
  std::lock_guard in_order(reconcile_mutex_);
  if (stopping_) return;
  if (state && state_changed_ && (!cluster_ || heard_metadata_)) state_changed_(state);
  if (state) router_->insights().follow(*state);
  HeldReplicas::Changes changes = replicas_.follow(std::move(state), self_, !cluster_, store_->items());
  if (!changes.state) return;
  if (cluster_) members_.notice_own_place(*changes.state, self_);
  leaders_.forget(changes.gone);
  for (const HeldReplicas::Held& held : changes.closing) transport_.forget(held.partition);
  if (changes.reroute) publish_routes();
  for (model::PartitionId parent : changes.split) drop_new_halves(parent);
  router_->leaders_changed(std::move(changes.split));  // calls that wait for what is in the new half know where to go
  // partition_closed() follows, when the actor has ended.
  for (const HeldReplicas::Held& held : changes.closing) held.mailbox->close();
  for (auto& [mailbox, group] : changes.groups) mailbox->push(std::move(group));
  for (auto& [mailbox, table] : changes.tables) mailbox->push(Configure{std::move(table)});
  for (const auto& [upkeep, partition, heard] : changes.told)
    upkeep->wish(heard ? cluster::split_of(*partition) : std::nullopt, partition->range_epoch);
  // In a cluster of several this may be an old state: clean_up_once() comes before anything is thrown away.
  if (!cluster_ && !dropped_unwished_.exchange(true)) drop_unwished(*changes.state);
  for (size_t i = 0; i < std::min(changes.opening->size(), kOpeningMax); ++i) open_in_background(changes.opening, i);
  if (cluster_) remember_members(*changes.state);
  check_serving();
}

// Opens the replica at `at`, and lets the one that is kOpeningMax behind it wait in its place. So a start with thousands does not
// fill the readers' queue, and requests do not wait for all of them.
void Node::open_in_background(std::shared_ptr<const HeldReplicas::Opening> all, size_t at) {
  bool accepted = readers_->try_submit([this, all, at] {
    if (at + kOpeningMax < all->size()) open_in_background(all, at + kOpeningMax);
    const auto& [partition, table] = (*all)[at];
    const cluster::ReplicaPlace* place = place_on(self_, partition);
    auto stored = store_->replica({partition.id, place->id});
    if (!stored.ok()) return partition_opened(partition, model::Failure(stored.error()), table);
    const bool known = stored->log || stored->state;
    partition_opened(partition, open_partition(services(), partition, *place, known ? &*stored : nullptr), table);
  });
  if (accepted) return;
  for (; at < all->size(); at += kOpeningMax) replicas_.give_up((*all)[at].first.id);
  unopened_ = true;  // the readers are busy: the ticker has it tried again
}

void Node::partition_opened(const cluster::Partition& partition, storage::Result<OpenedReplica> opened,
                            const model::Table& table) {
  const model::PartitionId id = partition.id;
  const cluster::ReplicaPlace& place = *place_on(self_, partition);
  if (!opened.ok()) {
    if (opened.error().code == storage::ErrorCode::kRemoved) {
      // An old wish, replayed: a later one takes it back.
      spdlog::info("partition {} is not opened: {}", id.value, opened.error().text());
      return replicas_.give_up(id);
    }
    return fail("partition " + std::to_string(id.value) + " cannot be opened: " + opened.error().text());
  }
  const std::shared_ptr<ReplicaMailbox> mailbox = replicas_.find(id).mailbox;
  if (stopping_ || !mailbox) return;
  auto port = std::make_shared<PartitionPort>(opened->state, *readers_, mailbox);
  port->items = opened->state.applied.items;
  port->bytes = opened->state.applied.bytes;
  port->set_local_counts(opened->state.applied.local_indexes);
  port->applied = opened->state.applied.index;
  port->awake = true;
  port->upkeep = std::make_shared<PartitionUpkeep>(upkeep_services(), id, mailbox);
  port->upkeep->wish(std::nullopt, partition.range_epoch);
  // Before a wish can find the port, and end what is begun here.
  if (cluster_) awake_.add(port);
  transport_.listen(id, mailbox);
  const std::optional<bool> again = replicas_.opened(partition, port);
  if (!again) return transport_.forget(id);  // the node stops
  static_cast<cluster::ItemMachine&>(opened->replica->machine()).limit_writes(throttle_->writes_of(id));
  // Nobody has led it yet: its table was just made, or it was split off.
  const bool is_new = !place.late && (opened->state.applied.index == 0 || (opened->begun && partition.parent));
  auto driver = std::make_unique<ReplicaDriver>(services(), std::move(opened->state), mailbox,
                                                std::move(opened->replica), partition_events(port));
  mailbox->push(Configure{table});
  if (!cluster_ || (is_new && is_first_leader(partition, place))) mailbox->push(Campaign{});
  if (cluster_ && clock_astray_) mailbox->push(BeReluctant{true});
  spawn_partition_actor(*system_, mailbox, std::move(driver), home_);
  if (*again) reconcile(nullptr);
}

ReplicaEvents Node::partition_events(const std::shared_ptr<PartitionPort>& port) {
  ReplicaEvents events;
  events.serving_changed = [this, port](const cluster::Replica& replica) {
    serving_changed(*port, replica);
    port->upkeep->observe(replica, port->space());
  };
  events.state_changed = [port](cluster::Replica& replica) { port->upkeep->observe(replica, port->space()); };
  events.applied = [this, port](const cluster::Replica& replica) {
    const uint64_t changes = static_cast<const cluster::ItemMachine&>(replica.machine()).changes_shown();
    const uint64_t before = port->changes.exchange(changes, std::memory_order_relaxed);
    if (changes != before && replica.serving())
      metrics_.stream_records_written_total.Increment(static_cast<double>(changes - before));
    port->items.store(replica.applied_state().items, std::memory_order_relaxed);
    port->bytes.store(replica.applied_state().bytes, std::memory_order_relaxed);
    port->set_local_counts(replica.applied_state().local_indexes);
    port->applied.store(replica.applied_index(), std::memory_order_release);
    if (replica.serving()) port->upkeep->observe(replica, port->space());
  };
  events.role_changed = [this, port](const raft::SoftState& soft) {
    const raft::Term leads_in = soft.role == raft::Role::kLeader ? soft.term : 0;
    const raft::Term led_in = port->lead_term.exchange(leads_in);
    if (leads_in == led_in) return;
    if (leads_in != 0 && led_in == 0) metrics_.elections_total.Increment();
    port->upkeep->forget_split();  // it was desired of the leader in another term: hear_metadata_as_leader()
  };
  if (cluster_) {
    events.turned = [this, port](const cluster::Replica& replica, const ReplicaContact& contact) {
      if (contact.heard) port->leader_heard_ms.store(steady_millis(), std::memory_order_relaxed);
      port->committed.store(std::max<raft::Index>(contact.committed, replica.node().commit_index()),
                            std::memory_order_release);
      port->voter.store(raft::is_voter(replica.node().membership(), port->replica()), std::memory_order_release);
      port->leader.store(replica.leader().value, std::memory_order_relaxed);
      port->awake = !replica.resting();
      if (port->awake) awake_.add(port);
      // While it serves, others may join it: the first of them ends reads without a confirmation.
      port->serves_alone.store(replica.serves_alone(), std::memory_order_release);
      std::optional<ReplicationLag> lag = replication_lag(replica, contact);
      if (!lag) return;
      port->lag.store(lag->entries, std::memory_order_relaxed);
      port->set_member_lags(std::move(lag->members));
      port->complete.store(lag->complete, std::memory_order_release);
      // A move has come a step further: group 0's leader waits for it.
      if (port->set_members(replica.applied_state().membership) && replica.serving()) report_leadership(*port, replica);
    };
  }
  events.split = [this, port](const cluster::Replica& replica, const model::KeyRange& range, uint32_t epoch) {
    port->held->set(range, epoch);
    port->split_wish.forget();
    spdlog::info("partition {} has split: range epoch {}", port->partition().value, epoch);
    if (replica.serving()) report_leadership(*port, replica);
    reconcile(nullptr);  // the new half may be waiting
    drop_new_halves(port->partition());
  };
  events.installed = [this, port](const storage::PartitionState& state) {
    port->set_space(state.space);
    if (port->held->epoch() == state.applied.range_epoch) return;
    port->held->set(state.applied.range, state.applied.range_epoch);
    reconcile(nullptr);  // what was split off meanwhile may open
  };
  events.closed = [this, port](const storage::PartitionState& state) {
    port->upkeep->stop();
    port->awake = false;
    if (port->dropped) partition_closed(state);
  };
  events.failed = [this, id = port->partition()](const std::string& why) {
    fail("partition " + std::to_string(id.value) + " failed: " + why);
  };
  return events;
}

void Node::report_leadership(const PartitionPort& port, const cluster::Replica& replica) {
  report_leadership(port.leadership(replica.node().term(), replica.serving(), replica.applied_state().membership));
}

void Node::serving_changed(PartitionPort& port, const cluster::Replica& replica) {
  port.serves_alone.store(replica.serves_alone(), std::memory_order_release);
  port.serving.store(replica.serving(), std::memory_order_release);
  if (cluster_) {
    return report_leadership(port, replica);
  }
  check_serving();
}

bool Node::served(model::PartitionId partition) const {
  return cluster_ ? bool(leaders_.find(partition)) : replicas_.find(partition).serving();
}

// What was asked for and is there now: tables whose creation is answered, and the start that waits.
void Node::check_serving() {
  std::vector<std::function<void()>> ready;
  {
    std::lock_guard lock(mutex_);
    const std::shared_ptr<const cluster::ClusterState> wish = creating_.empty() ? nullptr : replicas_.wish();
    for (auto it = creating_.begin(); it != creating_.end();) {
      bool all = true;
      if (wish) {
        for (const cluster::Partition* partition : wish->partitions_of(it->first)) all &= served(partition->id);
        const model::Table* table = wish->find(it->first);
        for (size_t i = 0; table && i < table->global_indexes.size(); ++i) {
          for (const cluster::Partition* partition : wish->partitions_of(table->global_indexes[i].id))
            all &= served(partition->id);
        }
      }
      if (!all) {
        ++it;
        continue;
      }
      ready.push_back(std::move(it->second));
      it = creating_.erase(it);
    }
    changed_.notify_all();
  }
  for (auto& then : ready) then();
}

void Node::when_serving(model::TableId table, std::function<void()> then) {
  {
    std::lock_guard lock(mutex_);
    creating_.emplace(table, std::move(then));
  }
  check_serving();
}

// Its table is dropped, or it was replaced, and its actor has ended: nothing of it is written any more, so log and rows
// can go.
void Node::partition_closed(const storage::PartitionState& state) {
  remove_replica({state.partition, state.replica}, state);
  if (replicas_.closed(state.partition)) reconcile(nullptr);  // its successor opens, or what was split off it
  if (state.applied.range_epoch > 1) drop_new_halves(state.partition);
}

// What a split left here after its replica, or its table, had gone: nobody will open it.
void Node::drop_new_halves(model::PartitionId parent) {
  if (!cluster_) return;  // nothing splits there
  const bool accepted = readers_->try_submit([this, parent] {
    auto states = store_->items().partition_states();
    for (size_t i = 0; states.ok() && i < states->size(); ++i) {
      storage::PartitionState& state = (*states)[i];
      if (state.lineage.parent != parent) continue;
      if (stopping_ || !replicas_.has_left({state.partition, state.replica})) continue;
      remove_replica({state.partition, state.replica}, std::move(state));
    }
  });
  if (!accepted) spdlog::debug("remains of partition {} are deleted at the next start", parent.value);
}

// What a crash left of tables that were dropped before it, and of replicas that moved away. What was opened since the start
// and closed again is gone already: that is nothing to items/, and the log keeps its minimum.
void Node::drop_unwished(const cluster::ClusterState& state) {
  for (const storage::RecoveredReplica& replica : store_->recovered()) {
    if (replica.address.partition == model::PartitionId{}) continue;
    auto wished = state.partitions.find(replica.address.partition);
    if (wished != state.partitions.end()) {
      const cluster::ReplicaPlace* place = place_on(self_, wished->second);
      if (place && place->id == replica.address.replica) continue;
    }
    if (cluster::is_new_half(state, replica.address.partition)) continue;  // its split is not recorded yet
    if (replicas_.has(replica.address)) continue;  // opened by an older wish, or about to be closed: partition_closed() removes it
    remove_replica(replica.address, replica.state);
  }
}

// Ids never come back: the log remembers a minimum for the next replica of the partition. The state goes after the log: a log
// whose state is missing is damage.
void Node::remove_replica(storage::ReplicaAddress address, std::optional<storage::PartitionState> state) {
  const auto stays = [address] {
    spdlog::warn("partition {} was dropped; its data stays on disk until the next start", address.partition.value);
  };
  storage::Submission removal;
  removal.update.replica = address;
  removal.update.remove_with_minimum = model::ReplicaId(address.replica.value + 1);
  removal.committed = [this, stays, state = std::move(state)](const storage::Result<void>& removed) {
    if (!removed.ok() || !state) return;
    storage::ApplyBatch batch;
    batch.gone.push_back(state->partition);
    batch.state = *state;
    storage::Applied applied = [this, changes = storage::changes_of(*state)](const storage::Result<void>& gone) {
      if (gone.ok()) (void)store_->changes().remove(changes);
    };
    if (!applier_->try_apply(batch, applied)) stays();
  };
  if (!committer_->try_submit(removal)) stays();
}

// For a new wish, and where replicas come or go; by reconcile_mutex_, so that the newest comes last. One that has been opened does
// without: the routes have its slot already.
void Node::publish_routes() {
  const std::shared_ptr<const cluster::ClusterState> wish = replicas_.wish();
  if (!wish || stopping_) return;
  if (cluster_) {
    auto places = std::make_shared<ReplicaPlaces>();
    if (const auto file = members_.file()) {
      for (const model::NodeIdentity& member : file->members) places->metadata.emplace(member.metadata_replica, member.id);
    }
    for (const auto& [id, node] : wish->nodes) places->metadata.emplace(node.metadata_replica, id);
    places->partitions = wish->partitions;
    transport_.publish(std::move(places));
  }
  router_->publish(leaders_.update(!cluster_));
}

SplitDesk::Services Node::split_services() {
  SplitDesk::Services services{store_->items(), *readers_, self_, *link_, {}, {}, {}};
  services.wish = [this] { return replicas_.wish(); };
  services.leader = [this](model::PartitionId id) { return leaders_.details(id); };
  services.submit = [this](cluster::MetadataCommand command, net::Done done) {
    metadata_mailbox_->push(MetadataCall{std::make_shared<cluster::MetadataCommand>(std::move(command)), std::move(done)});
  };
  return services;
}

UpkeepServices Node::upkeep_services() {
  static constexpr auto kPatience = std::chrono::seconds(2);
  auto context = [this](std::string body) {
    net::CallContext context;
    context.deadline = std::chrono::steady_clock::now() + kPatience;
    // Of its own each time, as if a client's that cannot retry. Its parts' ids differ from it in the low bits.
    const uint64_t number = (++upkeep_calls_) << 20;
    std::memcpy(context.request_id.data(), &boot_epoch_, sizeof boot_epoch_);
    std::memcpy(context.request_id.data() + sizeof boot_epoch_, &number, sizeof number);
    if (cluster_) context.body = std::make_shared<const std::string>(std::move(body));
    return context;
  };
  UpkeepServices services{store_->items(), *readers_, {}, {}, build_pace_, {}, [this] { return !clock_astray(); }};
  services.stream_retention_micros = stream_retention_micros_;
  services.build_read = [this](uint64_t read, uint64_t skipped) {
    metrics_.index_build_items_total.Increment(static_cast<double>(read));
    metrics_.index_build_skipped_items_total.Increment(static_cast<double>(skipped));
  };
  services.ask_transaction = [this](api::TransactionPhase phase, std::shared_ptr<const api::TransactionNames> names,
                                    std::vector<cluster::LockName> locks, net::Done done) {
    const auto deadline = std::chrono::steady_clock::now() + kPatience;
    router_->transactions().step(phase, std::move(names), std::move(locks), deadline, std::move(done));
  };
  services.lock_settled = [this] { metrics_.transaction_recoveries_total.Increment(); };
  services.write_indexes = [this, context](api::RequestPtr request, net::Done done) {
    router_->execute(std::move(request), context({}), std::move(done));
  };
  services.tell_tables = [this, context](std::shared_ptr<api::Request> request, net::Done done) {
    net::CallContext told = context(cluster_ ? api::IndexBuilt::body(*request) : std::string());
    execute(std::move(request), std::move(told), std::move(done));
  };
  return services;
}

// The ticker's thread.
void Node::look_after_partitions() {
  if (stopping_) return;
  std::vector<std::shared_ptr<PartitionPort>> ports;
  for (const HeldReplicas::Held& held : replicas_.all()) {
    if (held.serving()) ports.push_back(held.port);
  }
  if (unopened_.exchange(false)) reconcile(nullptr);
  streams_->look();
  scaling_->look();
  for (const auto& port : ports) port->upkeep->tick();
  if (cluster_) splits_->look(ports);
}

model::PartitionTotals Node::totals(model::PartitionId id) const {
  if (const auto port = replicas_.find(id).port) return port->totals();
  const std::optional<cluster::Leaders::Leader> leader = leaders_.details(id);
  return leader ? leader->totals : model::PartitionTotals{};
}

}  // namespace stator::actors
