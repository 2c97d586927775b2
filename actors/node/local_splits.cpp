// Splits in a cluster of one (docs/internals/splits.md). There are no reports and no rebalancing there, so one job takes each
// step.
#include <spdlog/spdlog.h>

#include <algorithm>

#include "actors/node/replica_manager.h"
#include "actors/runtime/clock.h"
#include "cluster/metadata/split_plan.h"

namespace stator::actors {
namespace {

// check_local_splits() repeats what fails.
void submit_split_step(const MetadataGroup& metadata, cluster::MetadataCommand command) {
  metadata.submit(std::move(command), [](const api::Result<api::Answer>& result) {
    if (!result.ok()) spdlog::debug("a split continues later: {}", result.error().message);
  });
}

// A table has one split at a time. Global tables keep the partitions that they have.
bool has_room_to_split(const cluster::ClusterState& state, model::TableId id, size_t partitions_max) {
  const model::Table* table = state.find(id);
  if (table == nullptr || table->replication) return false;
  const auto partitions = state.partitions_of(id);
  return partitions.size() < partitions_max &&
         std::ranges::none_of(partitions, [](const cluster::Partition* partition) { return partition->split.has_value(); });
}

}  // namespace

void ReplicaManager::check_local_splits() {
  if (!parts_.router.expects_splits()) return;
  // With the lock, the routes are as new as the state: the router knows of a split before the partition refuses anything for it.
  const os::MutexLock lock(reconcile_mutex_);
  const ClusterView::StatePtr state = view_.state();
  if (!state || view_.stopping) return;
  const LocalSplits& limits = options_.local_splits;
  bool began = false;  // one at a time, so that each is counted before the next
  for (const auto& port : view_.led.serving()) {
    const cluster::Partition* partition = state->partitions.get(port->partition());
    if (partition == nullptr) continue;
    if (partition->split && port->held->epoch() > partition->range_epoch) {
      record_local_split(*port);
    } else if (partition->split) {
      port->upkeep->set_desired_split(port->lead_term, cluster::split_of(*partition), partition->range_epoch);
    } else {
      port->split_wish.look(steady_micros(), {.calls = limits.calls}, 0);
      std::string at = port->split_wish.at();
      if (began || at.empty() || !has_room_to_split(*state, partition->table, limits.partitions_max)) continue;
      submit_split_step(view_.metadata, cluster::SplitPartition{partition->id, std::move(at)});
      began = true;
    }
  }
}

void ReplicaManager::record_local_split(const PartitionPort& port) const {
  submit_split_step(view_.metadata, cluster::FinishSplit{port.partition(), port.held->epoch()});
}

}  // namespace stator::actors
