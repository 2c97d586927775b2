// Router: takes requests from the gateway to the partitions that hold their keys. What concerns one partition goes straight
// there, on the caller's thread, by a lookup in the current routes: to this node's replica, or on to the node that leads.
// The router actor gathers batches and pages over several partitions, and holds the calls that wait for a leader. It reads
// the routes; group 0 and the leaders' reports decide them (node.h).
//
//   execute ─▶ PartitionCall ─┬─ a replica here that may answer ─▶ partition_server.h ─┬─▶ done
//                ▲            ├─ led by another node ─▶ Peers::forward ────────────────┤
//                │            └─ no leader known ─▶ parked ◀── kNotLeading, lost ──────┘
//                └── leaders_changed(), or after a short pause ──┘     until the call's deadline
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "actors/runtime/actor_system.h"
#include "actors/partition/key_insights.h"
#include "actors/runtime/mailbox.h"
#include "actors/metadata/metadata_barrier.h"
#include "actors/partition/partition_call.h"
#include "actors/partition/partition_port.h"
#include "actors/partition/partition_server.h"
#include "actors/router/transactions.h"
#include "net/gateway/dispatcher.h"
#include "storage/items/item_store.h"

namespace stator::actors {

// Calls that wait for a leader; more are answered with 503 (docs/internals/bounds.md).
inline constexpr size_t kRouterParkedBytesMax = 64 * 1024 * 1024;

// The other nodes, as the router sees them. Any thread; never blocks.
class Peers {
 public:
  virtual ~Peers() = default;
  virtual model::NodeId self() const = 0;
  virtual bool connected(model::NodeId node) const = 0;
  // Answered exactly once, on any thread: by the leader's answer, kNotLeading where nothing is known to be wrong with
  // asking again under the same id (nobody answered, or it does not lead), or another error.
  using Forwarded = net::UniqueFunction<void(cluster::ForwardAnswer)>;
  virtual void forward(model::NodeId to, const PartitionCall& call, Forwarded done) = 0;
  // Group 0's operations where its leader is on this node.
  virtual void change_tables(const PartitionCall& call, net::Done done) = 0;
  // `then` is called once the routes are as new as all that was acknowledged before, or as MetadataBarrier::wait() has it.
  virtual void refresh(std::chrono::steady_clock::time_point deadline, size_t bytes, MetadataBarrier::Then then) = 0;
  // False from the start until group 0's leader has confirmed this node's routes. Those from the disk may be a minute old, and
  // lead a table's name to a table that has been deleted.
  virtual bool has_confirmed_routes() const { return true; }
  // False while this node's followers apply writes much later than their leaders.
  virtual bool keeps_up() const { return true; }
};

class Router {
 public:
  // `peers` is null in a cluster of one. All outlive this.
  Router(storage::ItemStore& items, DiskGuard& disk, Throttle& throttle, Peers* peers, monitoring::Metrics& metrics,
         StreamServices streams, SearchServices searches = {});

  // Starts the router actor.
  void start(caf::actor_system& system);
  // Ends it; what it gathered or parked is answered.
  void stop();

  // Replaces the routes as a whole. Any thread.
  void publish(RoutesPtr routes);
  RoutesPtr routes() const { return routes_.load(std::memory_order_acquire); }
  // Which keys the calls that are served here are about, where somebody wants to know.
  KeyInsights& insights() { return insights_; }

  void set_strong_access(StrongAccess& strong) { server_.set_strong_access(strong); }
  void set_full_disks(PartitionServer::FullDisks is_full) { server_.set_full_disks(std::move(is_full)); }

  // Item, page and batch operations, statements, and reads of streams. Any thread; never blocks.
  void execute(api::RequestPtr request, const net::CallContext& context, net::Done done);
  // An operation that changes tables, on group 0's leader.
  void execute_tables(api::RequestPtr request, const net::CallContext& context, net::Done done);
  // What partitions do for transactions whose coordinator is gone.
  Transactions& transactions() { return transactions_; }
  // What another node's router forwarded: as the leader, or not at all. `batch`: the calling thread's, or null.
  void serve(std::shared_ptr<const PartitionCall> call, net::Done done, RequestBatch* batch);

  // For a cluster of one, before a partition splits: from now on calls are kept until they are answered, to be sent again.
  void expect_splits() { expects_splits_ = true; }
  bool expects_splits() const { return expects_splits_; }

  // These partitions have another leader, or none. Any thread.
  void leaders_changed(std::vector<model::PartitionId> partitions);
  // Time has passed: parked calls are looked at. Any thread, every few milliseconds; costs nothing where none wait.
  void tick();

 private:
  struct Batch;
  struct Page;
  class Search;
  struct Statement;
  struct Attempt;
  struct ActorState;  // router_actor.h
  class ActorHandle;
  using AttemptPtr = std::shared_ptr<Attempt>;
  struct BatchDone {
    std::shared_ptr<Batch> batch;
    std::vector<uint32_t> parts;
    uint32_t failures = 0;  // before this answer
    api::Result<api::Answer> result;
  };
  struct PageDone {
    std::shared_ptr<Page> page;
    api::Result<api::Answer> result;
  };
  struct Park {
    AttemptPtr attempt;
  };
  // The wait before a step of a transaction is repeated. Never refused for lack of room: the step holds its memory either way.
  struct Pause {
    std::chrono::steady_clock::time_point until;
    std::function<void(bool)> then;  // false: the router has stopped
  };
  using Input = std::variant<BatchDone, PageDone, Park, Pause>;
  using RouterMailbox = Mailbox<Input>;

  static void refuse(Input&& input);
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
  api::Result<void> route_batch(const api::RequestPtr& request, const net::CallContext& context, net::Done& done,
                                bool refreshed);
  api::Result<void> route_statement(const api::RequestPtr& request, const net::CallContext& context, net::Done& done,
                                    bool refreshed);
  void take_step(const std::shared_ptr<Statement>& statement, const net::CallContext& context);
  // router_searches.cpp. `index` is the table that holds the entries, and `context` has no batch.
  void search(const api::RequestPtr& request, net::CallContext context, std::shared_ptr<const model::Table> index,
              model::KeyRange range, net::Done done, bool refreshed);
  // router_streams.cpp
  api::Result<void> route_stream(const api::RequestPtr& request, const net::CallContext& context, net::Done& done);
  void read_part(const RoutesPtr& routes, const std::shared_ptr<Page>& page, RequestBatch* batch);
  void ask_parts(const RoutesPtr& routes, const std::shared_ptr<Batch>& batch, const std::vector<uint32_t>& parts,
                 uint32_t failures, RequestBatch* together);
  void ask_again(const std::shared_ptr<Batch>& batch, std::vector<uint32_t> parts, uint32_t failures);

  // One partition's part of it. `failures`: where there were some, it waits a moment before it is asked.
  void dispatch(const RoutesPtr& routes, std::shared_ptr<PartitionCall> call, net::Done done, RequestBatch* batch,
                uint32_t failures = 0);
  void ask(const AttemptPtr& attempt, RequestBatch* batch);
  void ask_alone(const Routes& routes, const AttemptPtr& attempt, RequestBatch* batch);
  // Whether kNotLeading from a partition of this table means: route the call again. In a cluster of one only a split does that.
  bool reroutes(std::string_view name, model::TableId table) const;
  bool follow_split(const Routes& routes, Attempt& attempt);
  void ask_leader(const RoutesPtr& routes, PartitionRoute& route, const AttemptPtr& attempt,
                  RequestBatch* batch);
  void read_here(const AttemptPtr& attempt, api::Result<api::Answer> result);
  void answered(const AttemptPtr& attempt, api::Result<api::Answer> result);
  void pause(uint32_t failures, std::function<void(bool)> then);
  Transactions::Ways ways_of_steps();
  bool may_read_here(const PartitionPort& port, const PartitionRoute& route) const;

  // The actor's.
  void drain(ActorState& state);
  void handle(BatchDone& done);
  void handle(PageDone& done);
  void park(ActorState& state, AttemptPtr parked);
  void retry_for(ActorState& state, const std::vector<model::PartitionId>& partitions);
  void retry_due(ActorState& state);
  void count_waiting(const ActorState& state);
  void ask_parked(ActorState& state, const std::function<bool(const Attempt&)>& due);

  KeyInsights insights_;
  PartitionServer server_;
  Peers* const peers_;
  std::atomic<RoutesPtr> routes_;
  std::shared_ptr<ActorHandle> actor_;
  std::shared_ptr<RouterMailbox> mailbox_;
  Transactions transactions_;
  std::atomic<size_t> parked_count_{0};  // calls and pauses
  std::atomic<size_t> search_bytes_{0};  // of the results that unfinished searches hold
  std::atomic<bool> tick_pending_{false};
  std::atomic<bool> expects_splits_{false};
};

}  // namespace stator::actors
