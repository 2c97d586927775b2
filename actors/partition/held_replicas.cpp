// What a new desired state changes for the replicas of a node.
#include "actors/partition/held_replicas.h"

#include <spdlog/spdlog.h>

#include "cluster/metadata/split_plan.h"

namespace stator::actors {

const cluster::ReplicaPlace* place_on(model::NodeId node, const cluster::Partition& partition) {
  for (const cluster::ReplicaPlace& place : partition.replicas) {
    if (place.node == node) return &place;
  }
  return nullptr;
}

// --- a new desired state

HeldReplicas::Changes HeldReplicas::follow(StatePtr state, model::NodeId self, bool alone, const storage::ItemStore& items) {
  static const cluster::ClusterState nothing;
  Changes changes;
  const os::MutexLock lock(mutex_);
  if (stopped_) return changes;
  const StatePtr before = desired_;
  if (!state) state = desired_;
  if (!state) return changes;
  desired_ = changes.state = state;
  changes.opening = std::make_shared<Opening>();
  awaited_.clear();  // who waits is looked at again below
  for (model::PartitionId id : to_look_at(before ? *before : nothing, changes)) {
    const cluster::Partition* partition = state->partitions.get(id);
    if (partition && partition->parent && before && !before->partitions.contains(id)) {
      spdlog::info("partition {} was split off partition {}", id.value, partition->parent.value);
      changes.split.push_back(partition->parent);
    }
    look_at(partition, id, self, alone, items, changes);
  }
  changes.reroute = before != state || !changes.closing.empty() || !changes.opening->empty();
  return changes;
}

// The partitions for which the new state may change something here, and those that have waited for another look. There may be
// tens of thousands of others.
std::set<model::PartitionId> HeldReplicas::to_look_at(const cluster::ClusterState& before, Changes& changes) {
  const cluster::ClusterState& state = *changes.state;
  std::set<model::PartitionId> look = std::exchange(unsettled_, {});
  if (before.active_version != state.active_version) {
    for (const auto& [id, replica] : replicas_) look.insert(id);
  }
  cluster::PartitionSet::Map::differences(before.partitions.by_id(), state.partitions.by_id(),
                                          [&](model::PartitionId id, const cluster::Partition*, const cluster::Partition* after) {
                                            look.insert(id);
                                            if (!after) changes.gone.push_back(id);
                                          });
  cluster::TableSet::Map::differences(before.tables.by_name(), state.tables.by_name(),
                                      [&](const std::string&, const model::Table*, const model::Table* table) {
                                        if (!table) return;  // its partitions go with it, or it is kept for its streams
                                        for (const cluster::Partition* partition : state.partitions_of(table->id))
                                          look.insert(partition->id);
                                      });
  return look;
}

// `partition` null: it is gone.
void HeldReplicas::look_at(const cluster::Partition* partition, model::PartitionId id, model::NodeId self, bool alone,
                           const storage::ItemStore& items, Changes& changes) {
  const cluster::ClusterState& state = *changes.state;
  const cluster::ReplicaPlace* place = partition ? place_on(self, *partition) : nullptr;
  auto it = replicas_.find(id);
  // One that is still opening is looked at again when it is open.
  if (it != replicas_.end() && (!it->second.port || (place && place->id == it->second.port->replica()))) {
    if (!place) return;
    Replica& here = it->second;
    const model::Table& table = *state.find(partition->table);
    if (std::exchange(here.schema_version, table.schema_version) < table.schema_version)
      changes.tables.emplace_back(here.mailbox, table);
    if (!alone) tell_group(here, *partition, changes);
    const raft::Term term = here.lead_term();
    if (here.port) changes.told.push_back({here.port->upkeep(), partition, term, here.told && here.told->term == term});
    return;
  }
  if (it != replicas_.end()) {
    it->second.port->drop();
    changes.closing.push_back({id, it->second.port, it->second.mailbox});
    closing_.insert(id);
    forget_here(id);
  }
  if (!place) return;
  const bool waits = waits_for_parent(*partition, self, items);
  if (waits) awaited_.insert(partition->parent);
  if (waits || closing_.contains(id)) {
    unsettled_.insert(id);
    return;
  }
  const model::Table& table = *state.find(partition->table);
  Replica& here = replicas_[id];
  here.mailbox = std::make_shared<ReplicaMailbox>(&actors::refuse);
  here.replica = place->id;
  here.schema_version = table.schema_version;
  ports_.insert_or_assign(id, here.slot);
  if (!alone) tell_group(here, *partition, changes);
  changes.opening->emplace_back(*partition, table);
}

// Nobody else tells a replica of its group, so what it was told last is what it knows.
void HeldReplicas::tell_group(Replica& here, const cluster::Partition& partition, Changes& changes) {
  Reconfigure group{{}, 0, changes.state->active_version};
  const raft::Term term = here.lead_term();
  if (auto members = cluster::members_for_leader(partition, term, here.confirmed_term)) {
    group.members = std::move(*members);
    group.term = term;
  }
  if (here.told == group) return;
  here.told = group;
  changes.groups.emplace_back(here.mailbox, std::move(group));
}

// The state of a partition that was split off comes with the split, which its parent's replica here has yet to apply. Where that
// one passes it by a snapshot, or is gone, the new half begins with nothing, and gets a snapshot of its own.
bool HeldReplicas::waits_for_parent(const cluster::Partition& partition, model::NodeId self,
                                    const storage::ItemStore& items) const {
  if (!partition.parent || items.holds(partition.id)) return false;
  if (closing_.contains(partition.parent)) return true;
  auto parent = desired_->partitions.find(partition.parent);
  if (parent == desired_->partitions.end() || !place_on(self, parent->second)) return false;
  auto here = replicas_.find(partition.parent);
  if (here == replicas_.end() || !here->second.port) return true;
  return model::intersect(here->second.port->held()->range(), partition.range).has_value();
}

// The replica here is given up.
void HeldReplicas::forget_here(model::PartitionId partition) {
  replicas_.erase(partition);
  ports_.erase(partition);
}

// --- what became of it
// ----------------------------------------------------------------------------------------------------

std::optional<bool> HeldReplicas::opened(const cluster::Partition& partition, const std::shared_ptr<PartitionPort>& port) {
  const os::MutexLock lock(mutex_);
  auto it = replicas_.find(partition.id);
  if (stopped_ || it == replicas_.end()) return std::nullopt;
  it->second.port = port;
  // The way to it is known before it can say that it serves: whoever waits for that sends requests at once.
  it->second.slot->fill(port);
  // Every later desired state finds the port.
  const cluster::Partition* desired = desired_->partitions.get(partition.id);
  const bool again = !desired || *desired != partition || awaited_.contains(partition.id);
  if (again) unsettled_.insert(partition.id);
  return again;
}

void HeldReplicas::give_up(model::PartitionId partition) {
  const os::MutexLock lock(mutex_);
  forget_here(partition);
  unsettled_.insert(partition);
}

bool HeldReplicas::closed(model::PartitionId partition) {
  const os::MutexLock lock(mutex_);
  closing_.erase(partition);
  return desired_ && desired_->partitions.contains(partition);
}

std::vector<HeldReplicas::Held> HeldReplicas::stop() {
  std::vector<Held> held;
  const os::MutexLock lock(mutex_);
  stopped_ = true;
  for (const auto& [id, here] : std::exchange(replicas_, {})) held.push_back({id, here.port, here.mailbox});
  ports_ = {};
  return held;
}

std::vector<HeldReplicas::Leadership> HeldReplicas::unconfirmed() const {
  std::vector<Leadership> led;
  const os::MutexLock lock(mutex_);
  for (const auto& [id, here] : replicas_) {
    const raft::Term term = here.lead_term();
    if (term != 0 && term != here.confirmed_term) led.push_back({id, here.replica, term});
  }
  return led;
}

void HeldReplicas::confirm(const std::vector<Leadership>& led) {
  const os::MutexLock lock(mutex_);
  for (const Leadership& one : led) {
    auto here = replicas_.find(one.partition);
    if (here == replicas_.end() || here->second.replica != one.replica) continue;
    here->second.confirmed_term = one.term;
    unsettled_.insert(one.partition);
  }
}

// --- what others see
// ------------------------------------------------------------------------------------------------------

HeldReplicas::StatePtr HeldReplicas::desired_state() const {
  const os::MutexLock lock(mutex_);
  return desired_;
}

HeldReplicas::Held HeldReplicas::find(model::PartitionId partition) const {
  const os::MutexLock lock(mutex_);
  auto here = replicas_.find(partition);
  if (here == replicas_.end()) return {partition, nullptr, nullptr};
  return {partition, here->second.port, here->second.mailbox};
}

std::shared_ptr<ReplicaMailbox> HeldReplicas::find(const storage::ReplicaAddress& replica) const {
  const os::MutexLock lock(mutex_);
  auto here = replicas_.find(replica.partition);
  return here != replicas_.end() && here->second.replica == replica.replica ? here->second.mailbox : nullptr;
}

std::vector<HeldReplicas::Held> HeldReplicas::all() const {
  std::vector<Held> all;
  const os::MutexLock lock(mutex_);
  all.reserve(replicas_.size());
  for (const auto& [id, here] : replicas_) all.push_back({id, here.port, here.mailbox});
  return all;
}

PartitionPorts HeldReplicas::ports() const {
  const os::MutexLock lock(mutex_);
  return ports_;
}

bool HeldReplicas::has(const storage::ReplicaAddress& replica) const {
  const os::MutexLock lock(mutex_);
  auto here = replicas_.find(replica.partition);
  return (here != replicas_.end() && here->second.replica == replica.replica) || closing_.contains(replica.partition);
}

bool HeldReplicas::has_left(const storage::ReplicaAddress& replica) const {
  const os::MutexLock lock(mutex_);
  if (stopped_ || replicas_.contains(replica.partition) || closing_.contains(replica.partition)) return false;
  return cluster::has_left(*desired_, replica.partition, replica.replica);
}

}  // namespace stator::actors
