// Calls of partitions to whoever leads them: here, on another node, or later.
#include "actors/router/router_calls.h"
#include "actors/router/router_actor.h"

#include <algorithm>

#include "actors/runtime/clock.h"
#include "model/backoff.h"
#include "net/link/link_burst.h"

namespace stator::actors {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

// A leader is elected in some hundred milliseconds, and says so: the pause is for what nobody reports.
constexpr model::Backoff<> kLeaderBackoff(milliseconds(5), milliseconds(100));

// `unanswered`: a leader was asked and did not answer, so it may merely be slow.
api::Failure nobody_leads(const PartitionCall& call, bool unanswered) {
  if (call.partition == model::PartitionId{})
    return api::internal_error("The cluster's metadata has no leader; the request timed out");
  // A forwarded search that is merely slow ends here too.
  if (call.is_search()) return api::service_unavailable("No leader finished the vector search in time; retry later", 100);
  if (unanswered) return api::internal_error("The leader of the item's partition did not answer; the request timed out");
  return api::internal_error("The item's partition has no leader; the request timed out");
}

}  // namespace

void Router::execute_tables(api::RequestPtr request, const net::CallContext& context, net::Done done) {
  auto call = std::make_shared<PartitionCall>();
  call->request = std::move(request);
  call->id = context.request_id;
  call->remember = context.client_retry_id;
  call->repeated = context.repeated;
  call->deadline = context.deadline;
  call->body = context.body;
  call->trace = context.trace;
  auto attempt = std::make_shared<Attempt>();
  attempt->call = std::move(call);
  attempt->done = std::move(done);
  ask(attempt, nullptr);
}

void Router::dispatch(const RoutesPtr& routes, std::shared_ptr<PartitionCall> call, net::Done done,
                      RequestBatch* batch, uint32_t failures) {
  if (!peers_ && !expects_splits_) return server_.serve(*routes, call, std::move(done), batch);
  auto attempt = std::make_shared<Attempt>();
  attempt->call = std::move(call);
  attempt->done = std::move(done);
  attempt->failures = failures;
  if (failures != 0) return mailbox_->push(Park{attempt});
  if (!peers_) return ask_alone(*routes, attempt, batch);
  ask(attempt, batch);
}

void Router::ask_alone(const Routes& routes, const AttemptPtr& attempt, RequestBatch* batch) {
  auto done = [this, attempt](api::Result<api::Answer> result) {
    const model::Table* table = attempt->call->table.get();
    const bool refused = !result.ok() && result.error().code == api::ErrorCode::kNotLeading;
    if (!refused || table == nullptr || !reroutes(table->name, table->id)) return attempt->done(std::move(result));
    ++attempt->failures;
    mailbox_->push(Park{attempt});
  };
  server_.serve(routes, attempt->call, std::move(done), batch);
}

bool Router::reroutes(std::string_view name, model::TableId table) const {
  if (peers_) return true;
  const RoutesPtr routes = expects_splits_ ? this->routes() : nullptr;
  const cluster::TableRoute* found = routes ? routes->map.find(name) : nullptr;
  return found && found->table->id == table &&
         std::ranges::any_of(found->partitions, [](const auto& partition) { return partition->split || partition->parent; });
}

// Whether the call's partition still has what it asks for, by the map of now. An item's call follows the item; who asks for more
// hears that it belongs to several, and asks each.
bool Router::follow_split(const Routes& routes, Attempt& attempt) {
  PartitionCall& call = *attempt.call;
  auto partition = routes.map.find(call.partition);
  if (!partition || partition->range_epoch == call.range_epoch) return true;
  if (!is_within(call, partition->range)) {
    if (call.operation().kind() != api::OperationKind::kItem) return false;
    const cluster::TableRoute* table = routes.map.find(call.table->name);
    if (!table || table->table->id != call.table->id) return false;
    call.partition = table->at(call.keys.front()).id;
    partition = routes.map.find(call.partition);
  }
  call.range_epoch = partition->range_epoch;
  return true;
}

void Router::serve(std::shared_ptr<const PartitionCall> call, net::Done done, RequestBatch* batch) {
  RoutesPtr routes = this->routes();
  if (call->partition == model::PartitionId{}) return peers_->change_tables(*call, std::move(done));
  if (!routes || !peers_->has_confirmed_routes()) return done(api::not_leading("This node is starting"));
  server_.serve(*routes, call, std::move(done), batch);
}

// Default reads look fresh (docs/internals/protocols.md, protocol 12).
bool Router::may_read_here(const PartitionPort& port, const PartitionRoute& route) const {
  if (port.serving.load(std::memory_order_acquire)) return true;
  if (!port.voter.load(std::memory_order_acquire) || !peers_->keeps_up()) return false;
  uint64_t applied = port.applied.load(std::memory_order_acquire);
  if (applied == 0 || applied < route.acknowledged.load(std::memory_order_acquire)) return false;
  if (applied + kReadLagMax < port.committed.load(std::memory_order_acquire)) return false;
  model::NodeId leader(route.leader.load(std::memory_order_acquire));
  if (!leader || !peers_->connected(leader)) return false;
  // A group that rests says nothing: the link's heartbeats are its contact.
  if (!port.awake.load(std::memory_order_acquire)) return true;
  return steady_millis() - port.leader_heard_ms.load(std::memory_order_relaxed) <
         milliseconds(kLeaderContactMax).count();
}

void Router::ask(const AttemptPtr& attempt, RequestBatch* batch) {
  const std::shared_ptr<PartitionCall>& call = attempt->call;
  RoutesPtr routes = this->routes();
  if (routes && attempt->failures != 0 && !follow_split(*routes, *attempt))
    return attempt->done(api::not_leading("The partition has split since the request was sent"));
  if (!peers_) {
    if (!routes) return attempt->done(api::service_unavailable("The node is stopping", 50));
    return ask_alone(*routes, attempt, batch);
  }
  PartitionRoute* route = routes ? routes->route(call->partition) : nullptr;
  if (route && attempt->failures != 0 && call->needs_live_table()) {
    // A deleted table keeps its partitions for a while, under another name.
    const cluster::TableRoute* named = routes->map.find(call->table->name);
    if (!named || named->table->id != call->table->id) route = nullptr;
  }
  if (!route) {
    // Its table was dropped since the call was routed, and another one may have its name; or this node knows nothing yet.
    if (routes && call->partition != model::PartitionId{}) {
      if (call->operation().kind() != api::OperationKind::kItem)
        return attempt->done(api::not_leading("The partition was removed since the request was sent"));  // its page or batch asks again
      net::CallContext context;
      context.request_id = call->id;
      context.client_retry_id = call->remember;
      context.repeated = call->repeated;
      context.deadline = call->deadline;
      context.body = call->body;
      context.trace = call->trace;
      return this->route(call->request, context, std::move(attempt->done), call->refreshed);
    }
    ++attempt->failures;
    return mailbox_->push(Park{attempt});
  }
  // Only leaders keep vectors in memory.
  const bool anywhere = call->operation().kind() != api::OperationKind::kStream && !call->is_search();
  if (anywhere && attempt->failures == 0 && !call->writes() && !call->consistent() && !server_.is_limited(*call)) {
    PartitionPort* port = routes->port(call->partition);
    if (port && may_read_here(*port, *route)) {
      auto done = [this, attempt](api::Result<api::Answer> result) { read_here(attempt, std::move(result)); };
      return server_.read_here(*port, call, std::move(done), batch);
    }
  }
  ask_leader(routes, *route, attempt, batch);
}

// What this node cannot answer by itself (its rows were replaced meanwhile, or are damaged) the leader does.
void Router::read_here(const AttemptPtr& attempt, api::Result<api::Answer> result) {
  if (result.ok() || result.error().code != api::ErrorCode::kNotLeading) return attempt->done(std::move(result));
  RoutesPtr routes = this->routes();
  PartitionRoute* route = routes ? routes->route(attempt->call->partition) : nullptr;
  if (!route) return answered(attempt, std::move(result));
  ask_leader(routes, *route, attempt, nullptr);
}

void Router::ask_leader(const RoutesPtr& routes, PartitionRoute& route, const AttemptPtr& attempt,
                        RequestBatch* batch) {
  const std::shared_ptr<PartitionCall>& call = attempt->call;
  model::NodeId leader(route.leader.load(std::memory_order_acquire));
  if (!leader) {
    ++attempt->failures;
    return mailbox_->push(Park{attempt});
  }
  // Whoever was asked before and did not answer may still carry it out.
  if (attempt->doubtful) call->repeated = true;
  if (leader == peers_->self()) {
    auto done = [this, attempt](api::Result<api::Answer> result) { answered(attempt, std::move(result)); };
    if (call->partition == model::PartitionId{}) return peers_->change_tables(*call, std::move(done));
    return server_.serve(*routes, call, std::move(done), batch);
  }
  call->remember = true;  // it is asked again where no answer comes
  auto known = routes->routes.at(call->partition);
  std::optional<net::LinkBurst::Use> together;
  if (batch) together.emplace(batch->burst());
  peers_->forward(leader, *call, [this, attempt, known](cluster::ForwardAnswer answer) {
    known->saw(answer.applied);
    if (const auto& trace = attempt->call->trace) trace->returned(answer.times, Clock::now());
    attempt->doubtful |= answer.lost;
    answered(attempt, std::move(answer.result));
  });
}

void Router::answered(const AttemptPtr& attempt, api::Result<api::Answer> result) {
  const auto code = result.ok() ? api::ErrorCode() : result.error().code;
  bool again = code == api::ErrorCode::kNotLeading;
  // Who refuses a write because there is too much to do says that nothing was done, and knows nothing of the attempt before.
  if (attempt->doubtful && attempt->call->writes() && !result.ok())
    again = api::is_retriable(result.error()) && code != api::ErrorCode::kInternalServerError;
  if (!again) return attempt->done(std::move(result));
  ++attempt->failures;
  mailbox_->push(Park{attempt});
}

void Router::pause(uint32_t failures, std::function<void(bool)> then) {
  mailbox_->push(Pause{Clock::now() + kLeaderBackoff.after(failures), std::move(then)});
}

// --- the actor's
// -------------------------------------------------------------------------------------------------------------

void Router::park(ActorState& state, AttemptPtr parked) {
  Attempt& attempt = *parked;
  Clock::time_point now = Clock::now();
  if (now >= attempt.call->deadline) return attempt.done(nobody_leads(*attempt.call, attempt.doubtful));
  if (state.parked_bytes + attempt.call->bytes() > kRouterParkedBytesMax) {
    if (attempt.doubtful && attempt.call->writes())
      return attempt.done(api::internal_error("Too many requests wait for a leader; the outcome of this one is unknown"));
    return attempt.done(api::service_unavailable("Too many requests wait for a leader", 100));
  }
  if (attempt.call->trace) attempt.call->trace->enter(model::RequestPhase::kForwarding, now);
  attempt.again = now + kLeaderBackoff.after(attempt.failures);
  state.parked_bytes += attempt.call->bytes();
  state.parked.push_back(std::move(parked));
  count_waiting(state);
}

void Router::retry_for(ActorState& state, const std::vector<model::PartitionId>& partitions) {
  drain(state);  // calls that are about to be parked wait for the same leaders
  ask_parked(state, [&](const Attempt& attempt) {
    return std::find(partitions.begin(), partitions.end(), attempt.call->partition) != partitions.end();
  });
}

void Router::retry_due(ActorState& state) {
  Clock::time_point now = Clock::now();
  ask_parked(state, [&](const Attempt& attempt) { return now >= attempt.again || now >= attempt.call->deadline; });
  const auto over = std::ranges::partition(state.pauses, [&](const Pause& one) { return now < one.until; });
  for (const Pause& one : over) one.then(true);  // which reaches this state only through the mailbox
  state.pauses.erase(over.begin(), over.end());
  count_waiting(state);
}

void Router::count_waiting(const ActorState& state) {
  parked_count_.store(state.parked.size() + state.pauses.size(), std::memory_order_release);
}

// Those that are due are asked again: they come back where there is still nobody to ask.
void Router::ask_parked(ActorState& state, const std::function<bool(const Attempt&)>& due) {
  auto end = std::stable_partition(state.parked.begin(), state.parked.end(),
                                   [&](const AttemptPtr& attempt) { return !due(*attempt); });
  std::vector<AttemptPtr> asked(std::make_move_iterator(end), std::make_move_iterator(state.parked.end()));
  state.parked.erase(end, state.parked.end());
  for (const AttemptPtr& attempt : asked) state.parked_bytes -= attempt->call->bytes();
  count_waiting(state);
  Clock::time_point now = Clock::now();
  for (const AttemptPtr& attempt : asked) {
    if (now >= attempt->call->deadline) {
      attempt->done(nobody_leads(*attempt->call, attempt->doubtful));
    } else {
      ask(attempt, nullptr);
    }
  }
}

}  // namespace stator::actors
