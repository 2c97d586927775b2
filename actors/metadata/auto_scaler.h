// AutoScaler: scales the tables that have a policy for it (docs/operate/auto_scaling.md). Each node counts what those tables
// consume there, and reports it. The leader of group 0 adds it up, and changes throughput as cluster/capacity/scaling_plan.h
// decides. Part of the metadata actor's state.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "actors/partition/capacity_meter.h"
#include "actors/runtime/job.h"
#include "actors/runtime/node_context.h"
#include "api/internal/scale_capacity.h"
#include "cluster/capacity/capacity_ledger.h"

namespace stator::actors {

class AutoScaler {
 public:
  // Both outlive it.
  AutoScaler(NodeContext& context, CapacityMeter& meter) : context_(context), meter_(meter) {}

  // Every second, on every node. The step lasts until its changes are answered.
  void step(const JobStep& step);
  void state_changed() { targets_changed_ = true; }
  // What another node has counted.
  void add_report(model::NodeId from, const std::optional<cluster::CapacityUses>& uses);

 private:
  void watch_targets(const cluster::ClusterState& state);
  void scale(const api::ScalingStep& change, const JobStep& step);

  NodeContext& context_;
  CapacityMeter& meter_;
  bool targets_changed_ = true;
  std::string unreadable_;                                // the error for a target that cannot be decoded
  std::optional<cluster::CapacityLedger> ledger_;         // nothing: another node scales
  std::shared_ptr<const cluster::ClusterState> planned_;  // the state of the last step as the leader
  JobTime minute_began_{};
};

}  // namespace stator::actors
