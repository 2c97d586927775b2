// Steps on their way to partitions, and back.
#include "actors/router/transactions.h"

#include <algorithm>
#include <cstring>
#include <map>
#include <numeric>
#include <unordered_map>
#include <utility>

#include "actors/router/partition_caller.h"
#include "actors/router/table_lookup.h"
#include "actors/runtime/clock.h"
#include "api/internal/create_token_table.h"
#include "api/operations/items/transaction_operation.h"
#include "api/regions/strong_tables.h"
#include "cluster/transactions/token_claims.h"
#include "model/assert.h"
#include "model/checksum.h"
#include "net/gateway/dispatch_json.h"
#include "os/random.h"

namespace stator::actors {
namespace {

using Clock = std::chrono::steady_clock;
using api::TransactionPhase;
using cluster::LockName;
using cluster::TransactionEnd;
using cluster::TransactionSend;

const api::BatchOperation& operation_of(const api::Request& request) {
  return static_cast<const api::BatchOperation&>(*request.operation);
}

// Tokens of clients are as long as they like: their hash names the transaction. No call's id is one.
api::TransactionId id_of_token(std::string_view token) {
  const uint64_t halves[] = {model::checksum_of({"token", token}), model::checksum_of({token, "token"})};
  api::TransactionId id;
  std::memcpy(id.data(), halves, sizeof halves);
  return id;
}

// The item's table, even if it was deleted and is still kept. Null if it is gone, although another table may have its name.
const cluster::TableRoute* table_of_item(const RoutesPtr& routes, const LockName& item) {
  if (!routes) return nullptr;
  const cluster::TableRoute* table = routes->map.find(item.table);
  if (!item.table_id || (table != nullptr && table->table->id == item.table_id)) return table;
  return routes->map.find(model::deleted_table_name(item.table, item.table_id));
}

std::shared_ptr<PartitionCall> new_step_call(std::shared_ptr<const api::TransactionStepRequest> step,
                                             const cluster::Partition& partition, std::shared_ptr<const model::Table> table,
                                             std::vector<std::string> keys, Clock::time_point deadline) {
  auto call = std::make_shared<PartitionCall>();
  call->partition = partition.id;
  call->range_epoch = partition.range_epoch;
  cluster::BatchParts parts;
  parts.parts.resize(step->parts.size());
  std::iota(parts.parts.begin(), parts.parts.end(), 0);
  call->part = std::move(parts);
  call->keys = std::move(keys);
  call->table = std::move(table);
  call->id = step->names->attempt;
  call->deadline = deadline;
  static const auto kNoBody = std::make_shared<const std::string>();  // written when it is forwarded
  call->body = step->body ? step->body : kNoBody;
  call->request = std::move(step);
  return call;
}

void forget_read_floors(const RoutesPtr& routes, const std::vector<LockName>& items) {
  for (const LockName& item : items) {
    const cluster::TableRoute* table = table_of_item(routes, item);
    if (PartitionRoute* route = table ? routes->route(table->at(item.key).id) : nullptr) route->floor.forget();
  }
}

}  // namespace

// The client's actions as the tables have them.
struct Transactions::Located {
  std::vector<LockName> items;
  std::vector<std::shared_ptr<const model::Table>> tables;
};

// A client's request under way.
struct Transactions::Run final : RoutedRequest {
  using RoutedRequest::RoutedRequest;

  api::RequestPtr request;
  net::CallContext context;
  std::shared_ptr<const Located> located;
  api::TransactionId transaction{};
  api::TransactionId digest{};
  std::optional<cluster::RequestToken> token;  // as the first attempt gets it; nothing if it claims none
  model::Stamp begun;
  Clock::time_point retries_until;  // after a conflict, or a change between the rounds of a read
  uint32_t attempts = 0;
  bool judge_waits = false;  // an earlier kJudge has objected to a lock, so later ones wait for the item instead

  std::shared_ptr<const api::TransactionNames> names;  // of this attempt
  std::vector<std::vector<uint32_t>> groups;
  std::optional<cluster::TransactionAttempt> writing;
  std::optional<cluster::TransactionReading> reading;

  const api::TransactionRequest& typed() const { return static_cast<const api::TransactionRequest&>(*request); }
  bool writes() const { return typed().writes; }
  const std::vector<api::RequestPtr>& parts() const { return operation_of(*request).parts(*request); }
  api::Result<api::BatchAnswer> take_answer() { return writes() ? writing->take_answer() : reading->take_answer(); }
};

// A step about items that may lie in several partitions.
struct Transactions::FanOut final : RoutedRequest {
  FanOut(std::shared_ptr<RouterMailbox> router, net::Done done) : RoutedRequest(std::move(router), false, Kind::kRead) {
    accept(std::move(done));
  }

  TransactionSend send;  // without its locks
  std::shared_ptr<const api::TransactionNames> names;
  Clock::time_point deadline;
  std::optional<api::Error> error;  // the first that is final
  api::Answer answer = api::BatchAnswer{};
  uint32_t failures = 0;        // rounds that have left items
  size_t missing = 0;           // results of this round
  std::vector<LockName> again;  // their partition has split, or has no leader
};

Transactions::Transactions(PartitionCaller& caller, monitoring::Metrics& metrics)
    : caller_(caller), metrics_(metrics), epoch_(os::random<uint64_t>()) {}

api::TransactionId Transactions::new_id() {
  const uint64_t halves[] = {epoch_, ++last_id_};
  api::TransactionId id;
  std::memcpy(id.data(), halves, sizeof halves);
  return id;
}

// --- requests
// -------------------------------------------------------------------------------------------------------------

api::Result<std::shared_ptr<Transactions::Located>> Transactions::locate(const api::RequestPtr& request,
                                                                         const net::CallContext& context) const {
  const RoutesPtr routes = caller_.routes();
  const api::BatchOperation& operation = operation_of(*request);
  const std::vector<api::RequestPtr>& parts = operation.parts(*request);
  auto located = std::make_shared<Located>();
  for (const api::RequestPtr& part : parts) {
    const auto table = find_table_of_items(routes, part->table_name, *request, context, caller_.alone());
    if (!table) return api::Failure(table.error());
    if ((*table)->table->strong()) return api::no_strong_transactions();
    located->tables.push_back((*table)->table);
  }
  std::vector<std::string> keys;
  std::vector<model::TableId> ids;
  api::BatchAnswer refused;
  bool any_refused = false;
  for (size_t i = 0; i < parts.size(); ++i) {
    const model::Table& table = *located->tables[i];
    auto key = static_cast<const api::ItemOperation&>(*parts[i]->operation).key(table, *parts[i]);
    if (!key.ok() && api::refuses_transaction(key.error())) return api::Failure(std::move(key.error()));
    any_refused |= !key.ok();
    if (key.ok()) {
      refused.parts.emplace_back(api::ItemAnswer{});
      keys.push_back(std::move(*key));
    } else {
      refused.parts.emplace_back(std::move(key.error()));
      keys.emplace_back();
    }
    ids.push_back(table.id);
  }
  if (auto done = operation.check_keys(*request, keys, ids); !done.ok()) return api::Failure(std::move(done.error()));
  if (any_refused) return api::Failure(operation.combine(*request, std::move(refused)).error());
  for (size_t i = 0; i < parts.size(); ++i) located->items.push_back({located->tables[i]->name, std::move(keys[i]), {}, ids[i]});
  return located;
}

api::Result<void> Transactions::begin(const api::RequestPtr& request, const net::CallContext& context, net::Done& done) {
  auto located = locate(request, context);
  if (!located.ok()) return api::Failure(std::move(located.error()));
  const bool writes = static_cast<const api::TransactionRequest&>(*request).writes;
  auto run = std::make_shared<Run>(caller_.next_router(), context.trace != nullptr,
                                   writes ? RoutedRequest::Kind::kClientWrite : RoutedRequest::Kind::kRead);
  run->request = request;
  run->context = context;
  run->context.batch = nullptr;
  run->located = std::move(*located);
  run->transaction = context.request_id;
  // The oldest transaction gets a contended item. By this node's own clock, its transactions might never become the oldest.
  run->begun = {median_clock_micros()};
  run->retries_until = std::min(context.deadline, Clock::now() + (run->writes() ? kTransactionRetryMax : kTransactionReadMax));
  if (run->writes()) {
    if (const std::string& token = run->typed().token; !token.empty()) {
      run->transaction = id_of_token(context.token_scope == 0 ? token : token + '\0' + std::to_string(context.token_scope));
      run->digest = run->typed().digest;
      if (tokens_.contradicts(run->transaction, run->digest, steady_micros(), context.oldest_table))
        return done(api::idempotent_parameter_mismatch()), api::Result<void>();
      if (const RoutesPtr routes = caller_.routes(); routes && routes->map.active_version() >= cluster::kTokenClaimFormatVersion)
        run->token = {
            {std::string(model::kTokenTableName), cluster::token_key(run->transaction)}, run->digest, context.oldest_table};
    }
  }
  run->accept(std::move(done));
  run->start([this, &run = *run] { run.token ? attempt_with_token(run, false) : attempt(run); }, batch_of(context));
  return {};
}

// The first transaction with a token creates the table of tokens.
void Transactions::attempt_with_token(Run& run, bool created) {
  if (find_open_table(caller_.routes(), model::kTokenTableName, caller_.alone()) != nullptr) [[likely]]
    return attempt(run);
  if (created) return run.finish(api::service_unavailable("The table of the transactions' tokens is being created; retry", 50));
  net::CallContext context;
  context.request_id = new_id();
  context.deadline = run.context.deadline;
  auto done = run.then([this, &run](api::Result<api::Answer> result) {
    if (!result.ok()) return run.finish(api::Failure(std::move(result.error())));
    if (caller_.alone()) return attempt_with_token(run, true);
    caller_.peers().refresh(run.context.deadline, held_bytes(run.context.body),
                            run.then([this, &run](Freshness /*freshness*/) { attempt_with_token(run, true); }));
  });
  net::dispatch_typed(*node_, api::create_token_table_call(), std::move(context), std::move(done));
}

std::shared_ptr<const api::TransactionNames> Transactions::new_names(const Run& run) {
  auto names = std::make_shared<api::TransactionNames>();
  names->transaction = run.transaction;
  names->call = run.context.request_id;
  names->attempt = new_id();
  names->begun = run.begun;
  names->home_table = run.located->items.front().table;
  names->home_key = run.located->items.front().key;
  names->home_id = run.located->items.front().table_id;
  return names;
}

// By the partitions as they are now.
void Transactions::attempt(Run& run) {
  const RoutesPtr routes = caller_.routes();
  run.names = new_names(run);
  run.groups.clear();
  std::unordered_map<model::PartitionId, size_t> groups;
  for (uint32_t i = 0; i < run.located->items.size(); ++i) {
    const LockName& item = run.located->items[i];
    const cluster::TableRoute* table = routes ? routes->map.find(item.table) : nullptr;
    if (!table || table->table->id != run.located->tables[i]->id) return run.finish(api::resource_not_found());
    const auto [group, is_new] = groups.try_emplace(table->at(item.key).id, run.groups.size());
    if (is_new) run.groups.emplace_back();
    run.groups[group->second].push_back(i);
  }
  ++run.attempts;
  if (!run.writes()) {
    auto earlier = run.reading ? run.reading->marks() : cluster::TransactionReading::Marks();
    return send(run, run.reading.emplace(run.groups, std::move(earlier)).begin());
  }
  const bool retries = run.attempts < kTransactionAttemptsMax && Clock::now() < run.retries_until;
  run.judge_waits |= run.writing && run.writing->was_refused_by_judge();
  auto token = run.writing ? run.writing->token() : run.token;
  send(run,
       run.writing.emplace(run.names, run.located->items, run.groups, run.context.repeated, retries, std::move(token)).begin());
}

net::Done Transactions::reply_to(Run& run, TransactionSend sent) {
  return run.then(
      [this, &run, sent = std::move(sent)](api::Result<api::Answer> answer) { on_reply(run, sent, std::move(answer)); });
}

void Transactions::send(Run& run, std::vector<TransactionSend> sends) {
  for (TransactionSend& one : sends) {
    const bool of_actions = one.phase == TransactionPhase::kLock || one.phase == TransactionPhase::kJudge ||
                            one.phase == TransactionPhase::kDecide || one.phase == TransactionPhase::kRead ||
                            one.phase == TransactionPhase::kReadAgain;
    if (of_actions) {
      send_actions(run, one);
      continue;
    }
    if (one.phase == TransactionPhase::kClaim) {
      send_claim(run, std::move(one));
      continue;
    }
    const auto fan_out = std::make_shared<FanOut>(run.router(), reply_to(run, one));
    fan_out->send = {.phase = one.phase, .locks = {}, .repeated = one.repeated, .claim = one.claim};
    fan_out->names = cluster::names_of_send(one, *run.names);
    fan_out->deadline = run.context.deadline;
    run_fan_out(*fan_out, one.locks, false);
  }
}

void Transactions::send_actions(Run& run, const TransactionSend& send) {
  const RoutesPtr routes = caller_.routes();
  const std::vector<uint32_t>& members = run.groups[send.group];
  auto step = cluster::step_of_actions(send, run.names, run.parts(), members);
  step->region = run.request->region;
  step->digest = run.digest;
  if (send.phase == TransactionPhase::kJudge && run.judge_waits) step->handles_conflicts = false;
  step->body = run.context.body;
  std::vector<std::string> keys;
  for (const uint32_t i : members) keys.push_back(run.located->items[i].key);
  const LockName& first = run.located->items[members.front()];
  net::Done done = reply_to(run, send);
  const cluster::TableRoute* table = routes ? routes->map.find(first.table) : nullptr;
  if (!table || table->table->id != first.table_id)
    return done(api::not_leading("The table was removed since the request was sent"));
  const cluster::Partition& partition = table->at(first.key);
  const auto is_there = [&](const std::string& key) { return partition.range.contains(key); };
  if (!std::ranges::all_of(keys, is_there)) return done(api::not_leading("The partition has split since the request was sent"));
  auto call =
      new_step_call(std::move(step), partition, run.located->tables[members.front()], std::move(keys), run.context.deadline);
  call->trace = run.context.trace;
  caller_.dispatch(routes, std::move(call), std::move(done), nullptr);
}

void Transactions::send_claim(Run& run, TransactionSend send) {
  const RoutesPtr routes = caller_.routes();
  const cluster::TableRoute* table = routes ? routes->map.find(model::kTokenTableName) : nullptr;
  if (table == nullptr) return reply_to(run, send)(api::service_unavailable("The node is stopping", 50));
  std::vector<std::string> keys{send.locks.front().key};
  const cluster::Partition& partition = table->at(keys.front());
  auto step = cluster::step_of_items(send, run.names, std::move(send.locks));
  auto call = new_step_call(std::move(step), partition, table->table, std::move(keys), run.context.deadline);
  caller_.dispatch(routes, std::move(call), reply_to(run, {.phase = TransactionPhase::kClaim, .locks = {}}), nullptr);
}

void Transactions::on_reply(Run& run, const TransactionSend& sent, api::Result<api::Answer> answer) {
  STATOR_ASSERT(run.is_in_step(), "only its router changes a transaction");
  std::optional<TransactionEnd> end;
  const auto deliver = [&](auto& machine) {
    const bool open = !machine.end();
    send(run, machine.on_reply(sent, std::move(answer)));
    if (open) end = machine.end();
  };
  run.writing ? deliver(*run.writing) : deliver(*run.reading);
  if (!end) return;
  // If another coordinator has committed the other partitions, no response has told this node where their logs have the writes.
  // A repeated transaction may have had more partitions than this node's map shows.
  const bool may_have_others = (*end == TransactionEnd::kDone && run.groups.size() > 1) || *end == TransactionEnd::kRepeated;
  if (may_have_others && run.writes() && sent.phase != TransactionPhase::kCommit)
    forget_read_floors(caller_.routes(), run.located->items);
  this->end(run, *end);
}

void Transactions::end(Run& run, TransactionEnd end) {
  const Clock::time_point now = Clock::now();
  if (end == TransactionEnd::kAgain) {
    const bool in_time =
        run.writes() ? now < run.context.deadline && run.attempts < kTransactionAttemptsMax : now < run.retries_until;
    if (in_time) return attempt(run);
  }
  api::Result<api::BatchAnswer> answer = run.take_answer();
  using Outcome = monitoring::TransactionOutcome;
  if (!answer.ok()) {
    metrics_.transactions(answer.error().code == api::ErrorCode::kInternalServerError ? Outcome::kUnknown : Outcome::kRefused)
        .Increment();
    return run.finish(api::Failure(std::move(answer.error())));
  }
  const bool repeated = end == TransactionEnd::kRepeated;
  const auto conflicts = std::ranges::count_if(answer->parts, [](const auto& part) {
    const auto* error = std::get_if<api::Error>(&part);
    return error && error->code == api::ErrorCode::kTransactionConflict;
  });
  if (conflicts != 0) metrics_.transaction_conflicts_total.Increment(static_cast<double>(conflicts));
  api::Result<api::Answer> combined = operation_of(*run.request).combine(*run.request, std::move(*answer));
  metrics_.transactions(!combined.ok() ? Outcome::kCanceled : repeated ? Outcome::kRepeated : Outcome::kDone).Increment();
  if (combined.ok() && !run.token && run.digest != api::TransactionId{})
    tokens_.committed(run.transaction, run.digest, run.located->items.front().table_id, steady_micros());
  run.finish(std::move(combined));
}

// --- items by their keys
// -----------------------------------------------------------------------------------------------------

std::shared_ptr<Transactions::FanOut> Transactions::start_fan_out(TransactionPhase phase,
                                                                  std::shared_ptr<const api::TransactionNames> names,
                                                                  std::vector<LockName> locks, Clock::time_point deadline,
                                                                  net::Done done) {
  auto fan_out = std::make_shared<FanOut>(caller_.next_router(), std::move(done));
  fan_out->send.phase = phase;
  fan_out->names = std::move(names);
  fan_out->deadline = deadline;
  fan_out->start([this, &fan_out = *fan_out, locks = std::move(locks)] { run_fan_out(fan_out, locks, false); });
  return fan_out;
}

void Transactions::step(TransactionPhase phase, std::shared_ptr<const api::TransactionNames> names, std::vector<LockName> locks,
                        Clock::time_point deadline, net::Done done) {
  start_fan_out(phase, std::move(names), std::move(locks), deadline, std::move(done));
}

void Transactions::step_for_read(const cluster::LockedRead::Step& step, Clock::time_point deadline, net::Done done) {
  const auto fan_out = start_fan_out(step.phase, step.names, step.items, deadline, std::move(done));
  // The deadline does not end a step that a replica on this node has taken.
  fan_out->start_at(deadline, [&fan_out = *fan_out] { fan_out.finish(api::not_leading("The partition has not responded")); });
}

// Asks each partition that has some of them; those that split or are led elsewhere by then again, until the time is up.
void Transactions::run_fan_out(FanOut& fan_out, const std::vector<LockName>& locks, bool refreshed) {
  const RoutesPtr routes = caller_.routes();
  struct Group {
    const cluster::TableRoute* table = nullptr;
    const cluster::Partition* partition = nullptr;
    std::vector<LockName> locks;
  };
  std::map<model::PartitionId, Group> groups;
  bool missing = false;
  for (const LockName& lock : locks) {
    const cluster::TableRoute* table = table_of_item(routes, lock);
    if (!table) {
      missing = true;
      continue;
    }
    const cluster::Partition& partition = table->at(lock.key);
    Group& group = groups[partition.id];
    group.table = table;
    group.partition = &partition;
    group.locks.push_back(lock);
    group.locks.back().table = table->table->name;
  }
  if (missing && !caller_.alone() && !refreshed) {  // or made a moment ago, and this node has yet to learn of it
    auto retry = fan_out.then([this, &fan_out, locks](Freshness freshness) {
      if (freshness == Freshness::kFresh) return run_fan_out(fan_out, locks, true);
      fan_out.finish(api::internal_error("The cluster's metadata has no leader; the request timed out"));
    });
    return caller_.peers().refresh(fan_out.deadline, held_bytes(nullptr), std::move(retry));
  }
  // An error of an earlier round goes first: callers take ResourceNotFoundException to mean that nothing is left to do.
  if (groups.empty()) return fan_out.finish(fan_out.error ? api::Failure(*fan_out.error) : api::resource_not_found());
  fan_out.missing = groups.size();
  for (auto& [id, group] : groups) {
    auto step = cluster::step_of_items(fan_out.send, fan_out.names, group.locks);
    std::vector<std::string> keys;
    for (const LockName& lock : group.locks) keys.push_back(lock.key);
    auto record = [this, &fan_out, table = group.table->table, locks = std::move(group.locks)](api::Result<api::Answer> answer) {
      if (answer.ok()) {
        fan_out.answer = std::move(*answer);
      } else if (api::is_retriable(answer.error()) && Clock::now() < fan_out.deadline &&
                 (fan_out.send.phase == TransactionPhase::kInquire || caller_.reroutes(table->name, table->id))) {
        fan_out.again.insert(fan_out.again.end(), locks.begin(), locks.end());
      } else if (!fan_out.error) {
        fan_out.error = std::move(answer.error());
      }
      if (--fan_out.missing == 0) end_round(fan_out);
    };
    caller_.dispatch(routes,
                     new_step_call(std::move(step), *group.partition, group.table->table, std::move(keys), fan_out.deadline),
                     fan_out.then(std::move(record)), nullptr);
  }
}

void Transactions::end_round(FanOut& fan_out) {
  if (fan_out.again.empty() && fan_out.error) return fan_out.finish(api::Failure(std::move(*fan_out.error)));
  if (fan_out.again.empty()) return fan_out.finish(std::move(fan_out.answer));
  // Always after a pause: a refusal may have come at once, from a router that is full.
  fan_out.start_at(Clock::now() + call_retry_delay(++fan_out.failures),
                   [this, &fan_out] { run_fan_out(fan_out, std::exchange(fan_out.again, {}), false); });
}

}  // namespace stator::actors
