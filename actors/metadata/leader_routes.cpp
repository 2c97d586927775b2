// Who leads what, and the routes that follow.
#include "actors/metadata/leader_routes.h"

namespace stator::actors {

model::NodeId LeaderRoutes::find(model::PartitionId partition) const {
  const os::MutexLock lock(mutex_);
  return leaders_.find(partition);
}

std::optional<cluster::Leaders::Leader> LeaderRoutes::details(model::PartitionId partition) const {
  const os::MutexLock lock(mutex_);
  const cluster::Leaders::Leader* leader = leaders_.details(partition);
  return leader ? std::optional(*leader) : std::nullopt;
}

void LeaderRoutes::see(const cluster::ClusterState& state, cluster::Sight& sight) const {
  const os::MutexLock lock(mutex_);
  for (const auto& [id, partition] : state.partitions) {
    const cluster::Leaders::Leader* leader = leaders_.details(id);
    if (leader == nullptr) continue;
    sight.groups[id] = *leader;
    sight.leaders[id] = leader->node;
  }
  sight.metadata_members = metadata_members_;
}

std::vector<model::PartitionId> LeaderRoutes::report(model::NodeId from, const cluster::Report& report) {
  const os::MutexLock lock(mutex_);
  std::vector<model::PartitionId> changed = leaders_.report(from, report);
  set_routes(changed);
  return changed;
}

void LeaderRoutes::lost(model::NodeId node) {
  const os::MutexLock lock(mutex_);
  set_routes(leaders_.lost(node));
}

void LeaderRoutes::forget(const std::vector<model::PartitionId>& partitions) {
  const os::MutexLock lock(mutex_);
  for (model::PartitionId partition : partitions) leaders_.forget(partition);
}

std::vector<cluster::Report::Leadership> LeaderRoutes::led_here(model::NodeId self) {
  cluster::Report report;
  report.complete = true;
  const os::MutexLock lock(mutex_);
  auto add = [&](model::PartitionId id, const PartitionPort* port) REQUIRES(mutex_) {
    const cluster::Leaders::Leader* leader = leaders_.details(id);
    if (!leader || leader->node != self) return;
    report.partitions.push_back(port ? port->leadership(leader->term, true, port->members())
                                     : cluster::Report::Leadership{id, leader->term, true, {}, {}});
  };
  add({}, nullptr);
  // Asked for under the lock: what began to lead before is among them.
  for (const HeldReplicas::Held& held : replicas_.all()) {
    if (held.port) add(held.partition, held.port.get());
  }
  set_routes(leaders_.report(self, report));
  return std::move(report.partitions);
}

raft::Membership LeaderRoutes::metadata_members() const {
  const os::MutexLock lock(mutex_);
  return metadata_members_;
}

void LeaderRoutes::set_metadata_members(const raft::Membership& members) {
  const os::MutexLock lock(mutex_);
  metadata_members_ = members;
}

RoutesPtr LeaderRoutes::update(model::NodeId self, bool alone) {
  const os::MutexLock lock(mutex_);
  const HeldReplicas::StatePtr desired = replicas_.desired_state();
  if (!desired) return nullptr;
  routes_.ports = replicas_.ports();
  if (!alone) {
    PartitionRoutes routes = routes_.routes;
    std::vector<model::PartitionId> added;
    auto add = [&](model::PartitionId id) {
      routes.insert_or_assign(id, std::make_shared<PartitionRoute>());
      added.push_back(id);
    };
    if (routes.empty()) add(model::PartitionId{});
    cluster::PartitionSet::Map::differences(
        routes_.map.partitions().by_id(), desired->partitions.by_id(),
        [&](model::PartitionId id, const cluster::Partition* before, const cluster::Partition* after) {
          if (!after) routes.erase(id);
          if (!before) add(id);
        });
    routes_.routes = std::move(routes);
    set_routes(added);
    routes_.same_zone.clear();
    const cluster::NodeRecord* own = desired->find(self);
    for (const auto& [id, node] : desired->nodes) {
      if (own != nullptr && node.zone == own->zone) routes_.same_zone.push_back(id);
    }
  }
  routes_.map.update(*desired);
  return std::make_shared<const Routes>(routes_);
}

void LeaderRoutes::clear() {
  const os::MutexLock lock(mutex_);
  routes_ = {};
}

void LeaderRoutes::set_routes(const std::vector<model::PartitionId>& partitions) {
  for (model::PartitionId id : partitions) {
    if (PartitionRoute* route = routes_.route(id)) route->leader = leaders_.find(id).value;
  }
}

}  // namespace stator::actors
