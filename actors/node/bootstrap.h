// Bootstrap: how a node enters its cluster, and keeps its place in it. It owns the link. Thread-safe.
//
//   a new folder ──▶ waits for an operator's bootstrap (all nodes at once), or asks the nodes that --join names to admit it: as a
//                    new node, or as a new incarnation of a known one
//   DIR/CLUSTER ───▶ group 0's replica starts, the peers are dialled, and group 0 is told this node's addresses and version
#pragma once

#include <atomic>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors/node/replica_manager.h"
#include "os/published.h"

namespace stator::actors {

class Bootstrap {
 public:
  Bootstrap(ClusterView& view, const NodeStorage& storage, ReplicaManager& replicas, Transport& transport, NodeHealth& health)
      : view_(view), storage_(storage), replicas_(replicas), transport_(transport), health_(health) {}

  // One of the two, once. They block, and their errors are sentences for the operator.
  model::Result<void, std::string> start_alone();
  model::Result<void, std::string> start_in_cluster(net::LinkHandler& handler);
  void stop_link();

  // For the metadata actor.
  std::vector<Job> jobs();
  // The operator sends the same request to all nodes. On the link's thread.
  void answer_bootstrap(const std::string& body, net::Reply reply);
  // Group 0 knows this node as it is now.
  bool registered() const { return registered_; }
  // Why a node that belongs to no cluster serves nothing, and what to do: a phrase that follows its name.
  std::string why_not_joined() const;

 private:
  using Entered = net::UniqueFunction<void(std::string error)>;
  model::Result<void, std::string> enter(const storage::ClusterFile& file);
  void enter_in_background(storage::ClusterFile file, Entered done);
  void try_to_join(const JobStep& step);
  void join_answered(const cluster::JoinReply& reply, const JobStep& step);
  void try_to_register(const JobStep& step);
  std::string join_request() const;
  const net::LinkAddress& next_seed();

  ClusterView& view_;
  const NodeStorage& storage_;
  ReplicaManager& replicas_;
  Transport& transport_;
  NodeHealth& health_;
  std::unique_ptr<net::Mesh> link_;  // null in a cluster of one
  std::atomic<bool> registered_{false};
  os::Published<std::string> refusal_;      // the cluster's last one
  os::Published<std::string> unreachable_;  // the last node of --join that could not be asked, and why
  // These belong to the running step of the registration job.
  uint64_t seeds_tried_ = 0;
  std::set<std::string> logged_refusals_;
};

}  // namespace stator::actors
