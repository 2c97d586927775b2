// Splits in a cluster of one (docs/internals/splits.md). There are no reports and no rebalancing there, so one job takes each
// step.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <set>

#include "actors/node/replica_manager.h"
#include "cluster/metadata/planner/needed_splits.h"
#include "cluster/metadata/planner/plan_rules.h"
#include "cluster/metadata/split_plan.h"

namespace stator::actors {
namespace {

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

void ReplicaManager::check_local_splits() {
  // With the lock, the routes are as new as the state: the router knows of a split before the partition refuses anything for it.
  const os::MutexLock lock(reconcile_mutex_);
  const ClusterView::StatePtr state = view_.state();
  if (!state || view_.stopping) return;
  cluster::Sight sight;
  sight.loads = view_.loads.all();
  sight.split_policy = view_.split_policy;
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
    if (partition->split && port->held->epoch() > partition->range_epoch) {
      record_local_split(*port);
    } else if (partition->split) {
      port->upkeep->set_desired_split(port->lead_term, cluster::split_of(*partition), partition->range_epoch);
    }
  }
}

void ReplicaManager::record_local_split(const PartitionPort& port) const {
  submit_split_step(view_.metadata, cluster::FinishSplit{port.partition(), port.held->epoch()});
}

}  // namespace stator::actors
