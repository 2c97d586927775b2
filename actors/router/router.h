// Router: takes requests from the gateway to the partitions that hold their keys. What concerns one partition goes straight
// there, on the caller's thread, by a lookup in the current routes: to this node's replica, or on to the node that leads.
// The router actors own the requests that have several steps, and the calls that wait for a leader. They read
// the routes; group 0 and the leaders' reports decide them (node.h).
//
//   execute ─▶ PartitionCall ─┬─ a replica here that may answer ─▶ partition_server.h ─┬─▶ done
//                ▲            ├─ led by another node ─▶ Peers::forward ────────────────┤
//                │            └─ no leader known ─▶ parked ◀── kNotLeading, lost ──────┘
//                └── leaders_changed(), or after a short pause ──┘     until the call's deadline
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "actors/partition/key_insights.h"
#include "actors/partition/partition_call.h"
#include "actors/partition/partition_port.h"
#include "actors/partition/partition_server.h"
#include "actors/router/partition_caller.h"
#include "actors/router/routed_searches.h"
#include "actors/router/router_actor.h"
#include "actors/router/transactions.h"
#include "net/gateway/dispatcher.h"
#include "storage/items/item_store.h"

namespace stator::actors {

class Router {
 public:
  // `peers` is null in a cluster of one. All outlive this.
  Router(storage::ItemStore& items, DiskGuard& disk, Throttle& throttle, Peers* peers, monitoring::Metrics& metrics,
         StreamServices streams, SearchServices searches = {});

  // Starts `count` router actors, before the first request.
  void start(const std::shared_ptr<TurnQueue>& workers, size_t count) { actors_.start(workers, count); }
  // Ends them; what they own fails.
  void stop();

  // Replaces the routes as a whole. Any thread.
  void publish(RoutesPtr routes) { caller_.publish(std::move(routes)); }
  RoutesPtr routes() const { return caller_.routes(); }
  // Before the first request; it outlives this.
  void set_memory(const NodeMemory& memory) { server_.set_memory(memory); }
  const NodeMemory& memory() const { return server_.memory(); }
  // Which keys the calls that are served here are about, where somebody wants to know.
  KeyInsights& insights() { return insights_; }

  void set_strong_access(StrongAccess& strong) { server_.set_strong_access(strong); }
  void set_full_disks(PartitionServer::FullDisks is_full) { server_.set_full_disks(std::move(is_full)); }

  // Item, page and batch operations, statements, and reads of streams. Any thread; never blocks.
  void execute(api::RequestPtr request, const net::CallContext& context, net::Done done);
  // An operation that changes tables, on group 0's leader.
  void execute_tables(api::RequestPtr request, const net::CallContext& context, net::Done done) {
    caller_.execute_tables(std::move(request), context, std::move(done));
  }
  // What partitions do for transactions whose coordinator is gone.
  Transactions& transactions() { return transactions_; }
  // What another node's router forwarded. `batch`: the calling thread's, or null.
  void serve(std::shared_ptr<const PartitionCall> call, net::Done done, RequestBatch* batch);

  // For a cluster of one, before a partition splits: from now on calls are kept until they are answered, to be sent again.
  void expect_splits() { caller_.expect_splits(); }
  bool expects_splits() const { return caller_.expects_splits(); }

  // These partitions have another leader, or none. Any thread.
  void leaders_changed(const std::vector<model::PartitionId>& partitions);
  // Time has passed: parked calls and late reads are looked at. Any thread, every few milliseconds.
  void tick() {
    actors_.tick();
    caller_.hedge_late_reads();
  }
  bool has_waiting_calls() const { return actors_.has_waiting_calls(); }

 private:
  struct Statement;

  // `refreshed`: the routes have all that was acknowledged before the request came. Where they may lack some of it, a request is
  // not refused for what they say of its table: they are refreshed first, once a request.
  void route(api::RequestPtr request, const net::CallContext& context, net::Done done, bool refreshed);
  // Each begins a request, or gives the error that its table is the cause of (there is none, its keys are others, it has no such
  // index): then nothing was done, and `done` is still the caller's.
  api::Result<void> route_item(const api::RequestPtr& request, const net::CallContext& context, net::Done& done,
                               bool refreshed);
  // `before`: what the earlier steps of its statement have read; null if there are none.
  api::Result<void> route_page(const api::RequestPtr& request, const net::CallContext& context, net::Done& done,
                               bool refreshed, const api::PageProgress* before = nullptr);
  api::Result<void> route_statement(const api::RequestPtr& request, const net::CallContext& context, net::Done& done,
                                    bool refreshed);
  void take_step(Statement& statement, const net::CallContext& context);

  KeyInsights insights_;
  PartitionServer server_;
  Peers* const peers_;
  RouterActors actors_;
  PartitionCaller caller_;
  RoutedSearches searches_;
  Transactions transactions_;
};

}  // namespace stator::actors
