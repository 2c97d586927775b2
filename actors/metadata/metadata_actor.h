// The metadata actor keeps the cluster in the shape that group 0 describes: it owns the list of members (member_keeper.h), admits
// nodes, answers operators, moves replicas and leaderships, coordinates splits, scales tables, and paces the upkeep of the
// partitions led here. Its jobs are listed in metadata_actor.cpp. Group 0's replica itself runs in a partition actor, which
// this one reaches through MetadataGroup.
#pragma once

#include <chrono>
#include <vector>

#include "actors/metadata/splits.h"
#include "actors/runtime/job_actor.h"
#include "storage/store.h"

namespace stator::actors {

class CapacityMeter;
class GraphHandover;
class StandstillWatch;

// Any thread.
class MetadataActor final : public JobActor {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  // All references outlive the actor.
  struct Parts {
    ClusterView& view;
    GraphHandover& graphs;
    StandstillWatch& standstill;
    CapacityMeter& meter;
    storage::DataFolder& folder;
    storage::ReaderPool& readers;
    SplitCoordinator splits;
    std::vector<Job> node_jobs;  // of the classes in actors/node/
  };
  void start(const JobRuntime& runtime, Parts parts);

  // A report may be dropped if the actor is behind; the next complete one replaces it.
  void report(model::NodeId from, const cluster::Report& report);
  // If the actor is behind, the caller is told to ask again.
  void join(net::LinkBody body, Deadline deadline, net::Reply reply);
  void administer(net::LinkBody body, Deadline deadline, net::Reply reply);
};

// Makes `job` run every `ticks` of Raft's clock, but only while the node is in a cluster and is not stopping. Requires a cluster
// of several.
Job cluster_job(const ClusterView& view, int ticks, Job job);

}  // namespace stator::actors
