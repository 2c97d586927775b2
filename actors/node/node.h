// Node: one process of a cluster. It constructs its parts, starts and stops them, and dispatches requests; the parts do the work.
//
//   the actors           runtime/protocol.h
//   NodeStorage          the data folder and the threads that touch it
//   ClusterView          what the node knows about its cluster (metadata/cluster_view.h)
//   Bootstrap            how the node enters a cluster
//   ReplicaManager       opens and closes replicas as group 0's state says
//   PeerHandler          takes what other nodes send; RequestForwarder sends clients' requests to them
//   LeaderReports        tells other nodes what is led here
//   TableRequests        operations on tables
//   HealthKeeper         reaches the node's verdict, and acts on it
//   NodeHealth           readiness and failure; DamageHandler gives up a damaged store
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "actors/node/node_options.h"
#include "model/result.h"
#include "monitoring/problems.h"
#include "net/admin/cluster_document.h"
#include "net/gateway/dispatcher.h"
#include "os/stalls.h"

namespace stator::monitoring {
class Metrics;
}

namespace stator::actors {

class KeyInsights;

// Any thread, but only one calls hand_over() and stop().
class Node final : public net::Dispatcher {
 public:
  // Opens the data folder and replays its logs. A cluster of one returns when all its replicas serve. A node of a larger cluster
  // returns when it listens, and ready() says when it serves. The error is a sentence for the operator. `metrics` outlives the
  // node.
  static model::Result<std::unique_ptr<Node>, std::string> start(const NodeOptions& options, monitoring::Metrics& metrics);
  ~Node() override;

  void execute(api::RequestPtr request, net::CallContext context, net::Done done) override;
  std::unique_ptr<net::DispatchBatch> new_batch() override;
  bool forwards() const override;

  // Clients may come: every replica that should be here has a leader, and none has failed.
  bool ready() const;
  // It can serve or forward requests, even if some partitions have no leader.
  bool routable() const;
  // Its verdict says that clients should move to other nodes. It still serves those who stay.
  bool sheds_clients() const;
  // It is routable or only drained, and each of its replicas votes and has caught up, so another node may be stopped.
  bool caught_up() const;
  // It reaches a majority of the nodes that vote in group 0. Unlike ready(), this holds during elections.
  bool has_majority() const;
  // Every group that is led here has the desired members, and all of them are up to date.
  bool fully_replicated() const;
  bool leads_metadata() const;
  // 0 until a node that joins has been given one.
  model::NodeId id() const;
  // What it can see to be wrong with itself and its cluster.
  monitoring::Problems problems() const;
  // The answers to GET /cluster, /jobs and /space.
  net::ClusterDocument status() const;
  std::string status_json() const { return net::encode_cluster_document(status()); }
  std::string jobs_json() const;
  std::string space_json() const;
  // Takes a request of api::kChangeSpace. If it is a discard, a full node acts on it without waiting for group 0.
  void discard_locally(const api::Request& request);
  // About the requests that are served here.
  const KeyInsights& insights() const;

  // The watchdog calls this four times a second, and not after stop() has begun. Does not block.
  void report_stalls(const os::Stalls& stalls);

  // Before stop(), while requests are still answered. Triggers get three seconds to end their deliveries, then other nodes get
  // two to take over what is led here. With point-in-time recovery, the latter is left to requests_ended().
  void hand_over();
  // Between the gateway's stop and stop(). Archives the last changes within five seconds, or eight in a cluster.
  void requests_ended();
  // Answers what waits, writes what was accepted, and closes the folder. Call it after the gateway has stopped.
  void stop();

 private:
  struct Parts;
  Node(const NodeOptions& options, monitoring::Metrics& metrics);
  model::Result<void, std::string> open(const NodeOptions& options);
  void start_actors(const NodeOptions& options);
  model::Result<void, std::string> enter_cluster();
  void tick(std::chrono::steady_clock::time_point now);

  const std::unique_ptr<Parts> parts_;
};

}  // namespace stator::actors
