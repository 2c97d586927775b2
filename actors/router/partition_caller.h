// PartitionCaller: takes a call for one partition to a replica that may serve it, here or on another node, and repeats it through
// elections and splits until its deadline. It owns the routes. Private to the router; any thread; never blocks.
//
// A write that an earlier attempt may have carried out is repeated under the same id, and is never reported as not done.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string_view>

#include "actors/partition/partition_port.h"
#include "actors/partition/partition_server.h"
#include "actors/router/forwarded_calls.h"
#include "actors/router/peers.h"
#include "actors/router/read_hedges.h"
#include "actors/router/router_actor.h"

namespace stator::actors {

inline std::shared_ptr<PartitionCall> new_call(const api::RequestPtr& request, const net::CallContext& context,
                                               const cluster::Partition& partition, std::shared_ptr<const model::Table> table) {
  auto call = std::make_shared<PartitionCall>();
  call->partition = partition.id;
  call->range_epoch = partition.range_epoch;
  call->request = request;
  call->table = std::move(table);
  call->id = context.request_id;
  call->remember = context.client_retry_id;
  call->repeated = context.repeated;
  call->attempt = context.attempt;
  call->deadline = context.deadline;
  call->body = context.body;
  call->trace = context.trace;
  return call;
}

inline RequestBatch* batch_of(const net::CallContext& context) { return static_cast<RequestBatch*>(context.batch); }

// For later, on another thread.
inline net::CallContext without_batch(net::CallContext context) {
  context.batch = nullptr;
  return context;
}

class PartitionCaller {
 public:
  // Routes a request from the start, because its table is gone and another one may have the name (Router::route).
  using Restart = std::function<void(api::RequestPtr, const net::CallContext&, net::Done, bool refreshed)>;

  // `peers` is null in a cluster of one. All outlive this.
  PartitionCaller(PartitionServer& server, Peers* peers, RouterActors& routers, Restart restart)
      : server_(server), peers_(peers), routers_(routers), restart_(std::move(restart)) {}

  void publish(RoutesPtr routes) { routes_.store(std::move(routes), std::memory_order_release); }
  RoutesPtr routes() const { return routes_.load(std::memory_order_acquire); }
  void expect_splits() { expects_splits_ = true; }
  bool expects_splits() const { return expects_splits_; }
  bool alone() const { return peers_ == nullptr; }
  const NodeMemory& memory() const { return server_.memory(); }
  bool is_charged(const PartitionCall& read) const { return server_.is_charged(read); }
  // REQUIRES: !alone().
  Peers& peers() const { return *peers_; }
  // The owner for a new request that has several steps.
  const std::shared_ptr<RouterMailbox>& next_router() const { return routers_.next(); }

  // `batch` is the calling thread's, or null. A call with earlier `failures` waits a moment before it is sent.
  void dispatch(const RoutesPtr& routes, std::shared_ptr<PartitionCall> call, net::Done done, RequestBatch* batch,
                uint32_t failures = 0);
  // Serves a call of another node as the leader, or as a follower if the call allows that. It is never passed on.
  void serve_for_peer(const Routes& routes, const std::shared_ptr<const PartitionCall>& call, net::Done done,
                      RequestBatch* batch);
  // Calls group 0's leader.
  void execute_tables(api::RequestPtr request, const net::CallContext& context, net::Done done);
  void retry(const CallAttemptPtr& attempt) { ask(attempt, nullptr); }
  void restart(api::RequestPtr request, const net::CallContext& context, net::Done done, bool refreshed) const {
    restart_(std::move(request), context, std::move(done), refreshed);
  }
  // Whether kNotLeading from a partition of this table means: route the call again. In a cluster of one only a split does that.
  bool reroutes(std::string_view name, model::TableId table) const;
  // Sends reads that another node is slow to serve to a second replica. Call it every few milliseconds.
  void hedge_late_reads();
  // Sends the calls again that wait for a former leader of the partition, and ignores whatever that node still responds.
  void resend_superseded(model::PartitionId partition);

 private:
  enum class Role : uint8_t { kLeader, kFollower };

  void ask(const CallAttemptPtr& attempt, RequestBatch* batch);
  void park(const CallAttemptPtr& attempt) const { next_router()->push(attempt); }
  void ask_alone(const Routes& routes, const CallAttemptPtr& attempt, RequestBatch* batch);
  void ask_leader(const RoutesPtr& routes, PartitionRoute& route, const CallAttemptPtr& attempt, RequestBatch* batch);
  static bool follow_split(const Routes& routes, CallAttempt& attempt);
  void forward(const RoutesPtr& routes, model::NodeId to, Role role, const CallAttemptPtr& attempt, RequestBatch* batch);
  bool suits_followers(const PartitionCall& call) const;
  bool may_read_here(const PartitionPort& port, const PartitionRoute& route, raft::Index floor) const;
  model::NodeId choose_follower(const Routes& routes, PartitionRoute& route, const CallAttempt& attempt);
  model::NodeId choose_reader(const Routes& routes, model::PartitionId id, model::NodeId leader, model::NodeId except,
                              ReadHedges::Time now);
  void forward_responded(const CallAttemptPtr& attempt, PartitionRoute& route, Role role, cluster::ForwardAnswer answer);
  void hedge(ForwardedCalls::Ticket ticket, model::NodeId first);
  void follower_responded(const CallAttemptPtr& attempt, api::Result<api::Answer> result);
  void answered(const CallAttemptPtr& attempt, api::Result<api::Answer> result);

  PartitionServer& server_;
  Peers* const peers_;
  RouterActors& routers_;
  const Restart restart_;
  std::atomic<RoutesPtr> routes_;
  std::atomic<bool> expects_splits_{false};
  std::atomic<size_t> next_reader_{0};  // replicas that are equally near take turns
  ReadHedges hedges_;
  ForwardedCalls forwarded_;
};

}  // namespace stator::actors
