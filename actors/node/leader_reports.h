// LeaderReports: nodes tell each other what they lead, and route requests by it. This is synchronous: a leadership is in this
// node's routes before its replica answers anything. Thread-safe; never blocks.
#pragma once

#include <atomic>
#include <optional>
#include <vector>

#include "actors/metadata/metadata_actor.h"
#include "actors/node/health/node_health.h"
#include "actors/router/router.h"
#include "cluster/metadata/report_schedule.h"
#include "consumers/idle_members.h"
#include "os/mutex.h"

namespace stator::actors {

class LeaderReports {
 public:
  LeaderReports(ClusterView& view, Router& router, NodeHealth& health, MetadataActor& metadata, const CapacityMeter& meter,
                const consumers::IdleMembers& idle_members)
      : view_(view), router_(router), health_(health), metadata_(metadata), meter_(meter), idle_members_(idle_members) {}

  // This node has begun or ceased to serve a partition, or the partition has changed.
  void announce(const cluster::Report::Leadership& leadership);
  // Sends everything that is led here to one peer, or to all.
  void send_all(std::optional<model::NodeId> to);
  // Tells the peers that the end of this process will not be a crash.
  void announce_shutdown();
  void receive(model::NodeId from, const cluster::Report& report);
  // For the metadata actor.
  std::vector<Job> jobs();

 private:
  void send_round();
  cluster::Report complete_report() REQUIRES(send_mutex_);
  void send(model::NodeId peer, const std::string& body) REQUIRES(send_mutex_);

  ClusterView& view_;
  Router& router_;
  NodeHealth& health_;
  MetadataActor& metadata_;
  const CapacityMeter& meter_;
  const consumers::IdleMembers& idle_members_;
  os::Mutex send_mutex_;  // a change is sent after any complete report that lacks it
  cluster::ReportSchedule schedule_ GUARDED_BY(send_mutex_);
  std::atomic<bool> running_{true};
};

// What IdleMembers learns from the reports of other nodes.
consumers::IdleMembers::Peers idle_member_peers(const ClusterView& view);

}  // namespace stator::actors
