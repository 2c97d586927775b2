// Sends calls to whoever leads their partitions: here, on another node, or later.
#include "actors/router/partition_caller.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "actors/runtime/clock.h"
#include "actors/runtime/exceptions.h"
#include "api/write_outcome.h"
#include "net/link/link_burst.h"

namespace stator::actors {
namespace {

// Under many writes followers are often behind. Then at most one read in five wastes a round trip.
constexpr int kReadsForLeaderAfterRefusal = 4;

// The trace learns of it now, in case no response ever comes. A first attempt spares reading the clock.
void note_asked_node(CallAttempt& attempt, model::NodeId node) {
  attempt.asked = node;
  attempt.trace_place(attempt.failures == 0 ? attempt.began : std::chrono::steady_clock::now());
}

// A voucher covers what was written before the call left this node. That suffices for clients' reads of items, whereas streams
// and internal readers also draw conclusions from the time at the leader.
bool may_be_vouched_for(const PartitionCall& call) {
  if (call.is_step()) return call.step().only_reads();
  return !call.properties().internal && !call.operation().of_streams() && !call.writes();
}

// Every response of a replica passes here before it goes to the client. `applied` is the replica's index at that time.
void update_floor(ReadFloor& floor, const CallAttempt& attempt, const api::Result<api::Answer>& result, raft::Index applied) {
  floor.raise(applied);
  const PartitionCall& call = *attempt.call;
  // Only a leader that has confirmed its leadership serves a default read that has no floor.
  if (result.ok() && call.applied_min == ReadFloor::kUnknown && call.is_default_read()) floor.confirm(attempt.floor_epoch);
}

// The journal applies a write to a strongly consistent table through whoever leads the item's partition by then. That need not be
// the replica that responds, so its index says nothing.
void forget_floors_of_journaled_write(const RoutesPtr& routes, const PartitionCall& call) {
  const cluster::TableRoute* table = routes ? routes->map.find(call.table->name) : nullptr;
  if (table == nullptr) return;
  for (const std::string& key : call.keys) {
    if (PartitionRoute* route = routes->route(table->at(key).id)) route->floor.forget();
  }
}

// A batch reports such errors for each of its writes. RoutedBatch itself sends those again that belong to another leader.
bool is_inconclusive(const PartitionCall& write, const api::Result<api::Answer>& result) {
  if (!result.ok()) return api::is_inconclusive(result.error());
  const auto* batch = write.properties().remembered ? std::get_if<api::BatchAnswer>(&*result) : nullptr;
  return batch != nullptr && std::ranges::any_of(batch->parts, [](const auto& part) {
           const auto* error = std::get_if<api::Error>(&part);
           return error && error->code != api::ErrorCode::kNotLeading && api::is_inconclusive(*error);
         });
}

}  // namespace

void PartitionCaller::execute_tables(api::RequestPtr request, const net::CallContext& context, net::Done done) {
  auto call = std::make_shared<PartitionCall>();
  call->request = std::move(request);
  call->id = context.request_id;
  call->remember = context.client_retry_id;
  call->repeated = context.repeated;
  call->deadline = context.deadline;
  call->body = context.body;
  call->trace = context.trace;
  auto attempt = std::make_shared<CallAttempt>();
  attempt->call = std::move(call);
  attempt->done = std::move(done);
  ask(attempt, nullptr);
}

void PartitionCaller::dispatch(const RoutesPtr& routes, std::shared_ptr<PartitionCall> call, net::Done done, RequestBatch* batch,
                               uint32_t failures) {
  if (!peers_ && !expects_splits_ && (!call->trace || call->operation().kind() == api::OperationKind::kItem)) {
    if (call->trace) call->trace->note_call({call->partition.value, 0}, {});
    return server_.serve(*routes, call, std::move(done), batch);
  }
  auto attempt = std::make_shared<CallAttempt>();
  attempt->call = std::move(call);
  attempt->done = std::move(done);
  attempt->failures = failures;
  if (failures != 0 && (peers_ || expects_splits_)) return park(attempt);
  if (!peers_) return ask_alone(*routes, attempt, batch);
  ask(attempt, batch);
}

void PartitionCaller::ask_alone(const Routes& routes, const CallAttemptPtr& attempt, RequestBatch* batch) {
  note_asked_node(*attempt, {});
  auto done = [this, attempt](api::Result<api::Answer> result) {
    attempt->trace_place(std::chrono::steady_clock::now());
    const model::Table* table = attempt->call->table.get();
    const bool refused = !result.ok() && result.error().code == api::ErrorCode::kNotLeading;
    if (!refused || table == nullptr || !reroutes(table->name, table->id)) return attempt->done(std::move(result));
    ++attempt->failures;
    park(attempt);
  };
  server_.serve(routes, attempt->call, std::move(done), batch);
}

bool PartitionCaller::reroutes(std::string_view name, model::TableId table) const {
  if (peers_) return true;
  const RoutesPtr routes = expects_splits_ ? this->routes() : nullptr;
  const cluster::TableRoute* found = routes ? routes->map.find(name) : nullptr;
  return found && found->table->id == table &&
         std::ranges::any_of(found->partitions, [](const auto& partition) { return partition->split || partition->parent; });
}

// Whether the call's partition still has what it asks for, by the map of now. An item's call follows the item; a page or a batch
// is told to divide its call again.
bool PartitionCaller::follow_split(const Routes& routes, CallAttempt& attempt) {
  PartitionCall& call = *attempt.call;
  auto partition = routes.map.find(call.partition);
  if (!partition || partition->range_epoch == call.range_epoch) return true;
  if (!is_within(call, partition->range)) {
    if (call.operation().kind() != api::OperationKind::kItem) return false;
    const cluster::TableRoute* table = routes.map.find(call.table->name);
    if (!table || table->table->id != call.table->id) return false;
    call.partition = table->at(call.keys.front()).id;
    call.voucher = {};
    partition = routes.map.find(call.partition);
  }
  call.range_epoch = partition->range_epoch;
  return true;
}

// Only leaders keep the token buckets of throttled tables.
bool PartitionCaller::suits_followers(const PartitionCall& call) const {
  return call.is_default_read() && !server_.is_limited(call);
}

void PartitionCaller::serve_for_peer(const Routes& routes, const std::shared_ptr<const PartitionCall>& call, net::Done done,
                                     RequestBatch* batch) {
  PartitionPort* port = call->applied_min == ReadFloor::kUnknown ? nullptr : routes.port(call->partition);
  if (!port || port->is_serving()) return server_.serve(routes, call, std::move(done), batch);
  const PartitionRoute* route = routes.route(call->partition);
  if (!route || !suits_followers(*call) || !may_read_here(*port, *route, call->applied_min))
    return done(api::not_leading("This replica cannot serve the read now"));
  server_.read_here(*port, call, std::move(done), batch);
}

// For a node without a replica. Returns no node if the leader should serve the read.
model::NodeId PartitionCaller::choose_follower(const Routes& routes, PartitionRoute& route, const CallAttempt& attempt) {
  const model::NodeId leader(route.leader.load(std::memory_order_acquire));
  if (!leader) return {};
  if (route.reads_for_leader > 0 && route.reads_for_leader-- > 0) return {};
  const model::NodeId reader = choose_reader(routes, attempt.call->partition, leader, {}, attempt.began);
  return reader == leader ? model::NodeId{} : reader;
}

// The nearest other node with a replica that is not slow, if there is one.
model::NodeId PartitionCaller::choose_reader(const Routes& routes, model::PartitionId id, model::NodeId leader,
                                             model::NodeId except, ReadHedges::Time now) {
  const cluster::Partition* partition = routes.map.partitions().get(id);
  if (partition == nullptr) return {};
  // While a replica moves, the last one is still being filled.
  const size_t count = partition->replicas.size() - (cluster::is_moving(*partition) ? 1 : 0);
  const size_t turn = next_reader_.fetch_add(1, std::memory_order_relaxed);
  for (const bool near : {true, false}) {
    for (size_t i = 0; i < count; ++i) {
      const model::NodeId node = partition->replicas[(turn + i) % count].node;
      if (node == peers_->self() || std::ranges::binary_search(routes.same_zone, node) != near) continue;
      if (node == except || hedges_.is_slow(node, now)) continue;
      if (node == leader || peers_->serves_follower_reads(node)) return node;
    }
  }
  return {};
}

// Default reads look fresh (docs/internals/protocols.md, protocol 12).
bool PartitionCaller::may_read_here(const PartitionPort& port, const PartitionRoute& route, raft::Index floor) const {
  if (!port.has_applied(floor)) return false;
  if (port.is_serving()) return true;
  if (!port.abilities(peers_->own_verdict()).serves_reads) return false;
  model::NodeId leader(route.leader.load(std::memory_order_acquire));
  if (!leader || !peers_->connected(leader)) return false;
  // A group that rests says nothing: the link's heartbeats are its contact.
  if (!port.is_awake()) return true;
  return steady_millis() - port.leader_contact_ms() < std::chrono::milliseconds(kLeaderContactMax).count();
}

void PartitionCaller::ask(const CallAttemptPtr& attempt, RequestBatch* batch) {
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
      if (call->operation().kind() != api::OperationKind::kItem)  // its page or batch asks again
        return attempt->done(api::not_leading("The partition was removed since the request was sent"));
      net::CallContext context;
      context.request_id = call->id;
      context.client_retry_id = call->remember;
      context.repeated = call->repeated;
      context.attempt = call->attempt;
      context.deadline = call->deadline;
      context.body = call->body;
      context.trace = call->trace;
      return restart(call->request, context, std::move(attempt->done), call->refreshed);
    }
    ++attempt->failures;
    return park(attempt);
  }
  attempt->floor_epoch = route->floor.epoch();
  call->voucher = {};  // that of an earlier attempt is older than the epoch
  // A retry does without the floor, so the leader confirms it.
  call->applied_min = attempt->failures == 0 && call->is_default_read() ? route->floor.get() : ReadFloor::kUnknown;
  if (call->applied_min != ReadFloor::kUnknown && suits_followers(*call)) {
    PartitionPort* port = routes->port(call->partition);
    if (port && may_read_here(*port, *route, call->applied_min)) {
      auto done = [this, attempt](api::Result<api::Answer> result) { follower_responded(attempt, std::move(result)); };
      note_asked_node(*attempt, peers_->self());
      return server_.read_here(*port, call, std::move(done), batch);
    }
    if (const model::NodeId follower = port && port->is_voter() ? model::NodeId{} : choose_follower(*routes, *route, *attempt))
      return forward(routes, follower, Role::kFollower, attempt, batch);
  }
  ask_leader(routes, *route, attempt, batch);
}

// The leader serves what a follower cannot, because it is behind, or its rows were replaced meanwhile or are damaged.
void PartitionCaller::follower_responded(const CallAttemptPtr& attempt, api::Result<api::Answer> result) {
  attempt->trace_place(std::chrono::steady_clock::now());
  if (result.ok() || result.error().code != api::ErrorCode::kNotLeading) return attempt->done(std::move(result));
  RoutesPtr routes = this->routes();
  PartitionRoute* route = routes ? routes->route(attempt->call->partition) : nullptr;
  if (!route) return answered(attempt, std::move(result));
  if (attempt->asked != peers_->self()) route->reads_for_leader = kReadsForLeaderAfterRefusal;
  ask_leader(routes, *route, attempt, nullptr);
}

void PartitionCaller::ask_leader(const RoutesPtr& routes, PartitionRoute& route, const CallAttemptPtr& attempt,
                                 RequestBatch* batch) {
  const std::shared_ptr<PartitionCall>& call = attempt->call;
  model::NodeId leader(route.leader.load(std::memory_order_acquire));
  if (!leader) {
    ++attempt->failures;
    return park(attempt);
  }
  // Whoever was asked before and did not answer may still carry it out.
  if (attempt->doubtful) call->repeated = true;
  if (leader == peers_->self()) {
    note_asked_node(*attempt, leader);
    // These routes keep the port, even if the replica moves away before it responds. Plain captures would be const, and so be
    // copied each time that the function is moved.
    auto done = [this, attempt = attempt, routes = routes, &route](api::Result<api::Answer> result) {
      if (const PartitionPort* port = routes->port(attempt->call->partition))
        update_floor(route.floor, *attempt, result, port->applied());
      answered(attempt, std::move(result));
    };
    if (call->partition == model::PartitionId{}) return peers_->change_tables(*call, std::move(done));
    return server_.serve(*routes, call, std::move(done), batch);
  }
  forward(routes, leader, Role::kLeader, attempt, batch);
}

void PartitionCaller::forward(const RoutesPtr& routes, model::NodeId to, Role role, const CallAttemptPtr& attempt,
                              RequestBatch* batch) {
  const std::shared_ptr<PartitionCall> call = attempt->call;  // another thread may take the attempt while this is being sent
  call->remember = true;                                      // it is asked again where no answer comes
  note_asked_node(*attempt, to);
  auto known = routes->routes.at(call->partition);
  std::optional<net::LinkBurst::Use> together;
  if (batch) together.emplace(batch->burst());
  // A voter might lead, and acknowledge newer writes, before the response arrives.
  const PartitionPort* port = routes->port(call->partition);
  if (port && may_be_vouched_for(*call)) call->voucher = {port->replica(), port->term()};
  // Group 0 does not remember its refusals, so a first copy that arrives late could still do what the second one was refused.
  const bool follows_leader = role == Role::kLeader && call->partition != model::PartitionId{};
  const ForwardedCalls::Ticket ticket = forwarded_.add(attempt, follows_leader ? to : model::NodeId{});
  std::optional<ReadHedges::Ticket> hedged;
  if (suits_followers(*call) && call->properties().work != model::WorkClass::kBackground) {
    const auto size = call->operation().kind() == api::OperationKind::kItem ? ReadHedges::Size::kItem : ReadHedges::Size::kPage;
    hedged = hedges_.watch(size, std::chrono::steady_clock::now(), [this, ticket, to] { hedge(ticket, to); });
  }
  auto responded = [this, ticket, hedged, known, role](cluster::ForwardAnswer answer) {
    if (hedged) hedges_.forget(*hedged);
    if (const CallAttemptPtr won = forwarded_.take(ticket))
      run_request_step(won->call->trace != nullptr, [&] { forward_responded(won, *known, role, std::move(answer)); });
  };
  if (!run_request_step(call->trace != nullptr, [&] { peers_->forward(to, *call, std::move(responded)); })) {
    if (const CallAttemptPtr failed = forwarded_.take(ticket)) failed->done(api::internal_error(kUnexpectedFailure));
    return;
  }
  // A leader that was reported just before add() has not found this call.
  if (follows_leader && known->leader != to.value) resend_superseded(call->partition);
}

// The former leader may be silent, and the link takes much longer to notice that than the group takes to replace it. It may also
// have carried out a call, or may yet, so this is treated like a lost connection.
void PartitionCaller::resend_superseded(model::PartitionId partition) {
  const RoutesPtr routes = this->routes();
  const PartitionRoute* route = routes ? routes->route(partition) : nullptr;
  const model::NodeId leader(route ? route->leader.load() : 0);
  if (!leader) return;
  for (const CallAttemptPtr& attempt : forwarded_.take_superseded(partition, leader)) {
    attempt->call = std::make_shared<PartitionCall>(*attempt->call);  // forward() may still be reading the first copy
    attempt->doubtful = true;
    answered(attempt, api::not_leading("The partition has a later leader"));
  }
}

void PartitionCaller::forward_responded(const CallAttemptPtr& attempt, PartitionRoute& route, Role role,
                                        cluster::ForwardAnswer answer) {
  update_floor(route.floor, *attempt, answer.result, answer.applied);
  if (const auto& trace = attempt->call->trace) trace->returned(answer.times, std::chrono::steady_clock::now());
  if (role == Role::kFollower) return follower_responded(attempt, std::move(answer.result));
  attempt->doubtful |= answer.lost;
  answered(attempt, std::move(answer.result));
}

void PartitionCaller::hedge_late_reads() {
  if (!peers_) return;
  for (const ReadHedges::Hedge& send : hedges_.take_due(std::chrono::steady_clock::now())) send();
}

// Only a success of the second replica counts. Errors and retries remain the business of the first attempt, which always ends.
void PartitionCaller::hedge(ForwardedCalls::Ticket ticket, model::NodeId first) {
  std::optional<PartitionCall> call = forwarded_.copy_call(ticket);
  const RoutesPtr routes = this->routes();
  if (!call || !routes || routes->route(call->partition) == nullptr) return;
  const auto now = std::chrono::steady_clock::now();
  if (call->ticket().reason_to_drop(now) != model::ShedReason::kNone) return;
  const auto known = routes->routes.at(call->partition);
  const model::NodeId leader(known->leader.load(std::memory_order_acquire));
  const PartitionPort* port = routes->port(call->partition);
  const bool followers_may_serve = call->applied_min != ReadFloor::kUnknown && (port == nullptr || !port->is_voter());
  // The leader comes first, because it is the least likely to be behind.
  model::NodeId second = leader;
  if (followers_may_serve && (!leader || leader == first || hedges_.is_slow(leader, now))) {
    if (const model::NodeId other = choose_reader(*routes, call->partition, leader, first, now)) second = other;
  }
  if (!second || second == first || second == peers_->self()) return;
  const Role role = second == leader ? Role::kLeader : Role::kFollower;
  peers_->forward(second, *call, [this, ticket, known, first, second, role](cluster::ForwardAnswer answer) {
    const CallAttemptPtr won = answer.result.ok() ? forwarded_.take(ticket) : nullptr;
    if (!won) return;
    hedges_.mark_slow(first, std::chrono::steady_clock::now());
    won->asked = second;
    forward_responded(won, *known, role, std::move(answer));
  });
}

void PartitionCaller::answered(const CallAttemptPtr& attempt, api::Result<api::Answer> result) {
  attempt->trace_place(std::chrono::steady_clock::now());
  const auto code = result.ok() ? api::ErrorCode() : result.error().code;
  bool again = code == api::ErrorCode::kNotLeading;
  // Who refuses a write because there is too much to do says that nothing was done, and knows nothing of the attempt before.
  if (attempt->doubtful && attempt->call->writes()) again = is_inconclusive(*attempt->call, result);
  if (const PartitionCall& call = *attempt->call;
      call.table && call.table->strong() && call.writes() && !call.properties().internal)
    forget_floors_of_journaled_write(routes(), call);
  if (!again) return attempt->done(std::move(result));
  ++attempt->failures;
  park(attempt);
}

}  // namespace stator::actors
