// HealthKeeper: samples this node for its HealthJudge, exchanges reports with its peers, publishes its verdict, and acts on
// it (docs/internals/health.md). Its job runs on the metadata actor, and never waits for a sync.
#pragma once

#include <atomic>
#include <optional>
#include <vector>

#include "actors/metadata/graph_handover.h"
#include "actors/node/health/agreement_check.h"
#include "actors/node/health/node_drain.h"
#include "actors/node/health/node_problems.h"
#include "actors/node/health/stage_meter.h"
#include "actors/node/leader_reports.h"
#include "cluster/metadata/health_judge.h"
#include "os/published.h"

namespace stator::net {
class AccessGuard;
}

namespace stator::actors {

class HealthKeeper {
 public:
  // All outlive this. The data folder is open. `guard` may be null.
  HealthKeeper(ClusterView& view, const NodeStorage& storage, NodeHealth& health, const AgreementCheck& agreement,
               LeaderReports& reports, GraphHandover& graphs, const net::AccessGuard* guard);

  std::vector<Job> jobs();
  // For the watchdog's thread; as Node::report_stalls().
  void report_stalls(const os::Stalls& stalls);
  // Any thread.
  Symptoms symptoms() const { return {*stalls_.get(), sick_stage_}; }
  NodeDrain& drain() { return drain_; }
  // Call it after the metadata actor has stopped, and before the store closes.
  void stop();

 private:
  void check();
  void follow_full_disks();
  cluster::HealthSample take_sample(const os::Stalls& stalls);
  void sample_stages(const os::Stalls& stalls, cluster::HealthSample& sample) const;
  void send_reports(const cluster::HealthReport& own);
  void release_waiting_requests(bool hung);

  ClusterView& view_;
  const NodeStorage& storage_;
  NodeHealth& health_;
  const AgreementCheck& agreement_;
  LeaderReports& reports_;
  GraphHandover& graphs_;
  const net::AccessGuard* const guard_;
  NodeDrain drain_;
  StageMeter meter_;
  cluster::HealthJudge judge_;
  int broadcasts_left_ = 0;
  int64_t hung_samples_ = 0;
  bool may_restrict_room_ = false;

  std::atomic<int> reports_since_check_{0};  // calls of report_stalls()
  bool isolated_ = false;                    // belongs to the watchdog's thread
  os::Published<os::Stalls> stalls_;
  std::atomic<std::optional<model::Stage>> sick_stage_{std::nullopt};
};

}  // namespace stator::actors
