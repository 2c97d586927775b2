// HealthKeeper: samples this node for its HealthJudge, exchanges reports with its peers, publishes the verdicts, and acts on its
// own (docs/internals/health.md). Its job runs on the metadata actor, and never waits for a sync.
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <vector>

#include "actors/metadata/graph_handover.h"
#include "actors/node/leader_reports.h"
#include "actors/node/node_drain.h"
#include "actors/node/sync_meter.h"
#include "cluster/metadata/health_judge.h"
#include "os/mutex.h"

namespace stator::net {
class AccessGuard;
}

namespace stator::actors {

class HealthKeeper {
 public:
  // All outlive this. The data folder is open. `guard` may be null.
  HealthKeeper(ClusterView& view, const NodeStorage& storage, LeaderReports& reports, GraphHandover& graphs,
               const net::AccessGuard* guard);

  std::vector<Job> jobs();
  // For the link's thread.
  void receive(model::NodeId from, const cluster::HealthReport& report);
  // For the watchdog's thread; as Node::report_stall().
  void report_stall(const std::string& executors);
  // Any thread. Empty unless the node is stuck.
  std::string stuck_executors() const;
  NodeDrain& drain() { return drain_; }
  // Call it after the metadata actor has stopped, and before the store closes.
  void stop();

 private:
  struct PeerReport {
    cluster::HealthReport report;
    int age = 0;  // in samples
  };

  void check();
  std::vector<cluster::HealthReport> collect_reports();
  cluster::HealthSample take_sample();
  void send_reports(const cluster::HealthReport& own);
  void release_waiting_requests(bool hung);

  ClusterView& view_;
  const NodeStorage& storage_;
  LeaderReports& reports_;
  GraphHandover& graphs_;
  const net::AccessGuard* const guard_;
  NodeDrain drain_;
  SyncMeter syncs_;
  cluster::HealthJudge judge_;
  std::map<model::NodeId, PeerReport> peers_;
  int broadcasts_left_ = 0;
  int64_t hung_samples_ = 0;
  bool any_disk_full_ = false;

  std::atomic<int> reports_since_check_{0};  // calls of report_stall()
  bool isolated_ = false;                    // belongs to the watchdog's thread

  mutable os::Mutex mutex_;
  std::string stuck_executors_ GUARDED_BY(mutex_);
  std::map<model::NodeId, cluster::HealthReport> received_ GUARDED_BY(mutex_);  // since the last sample
};

}  // namespace stator::actors
