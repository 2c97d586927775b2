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
#include "actors/runtime/gather.h"
#include "api/internal/create_token_table.h"
#include "api/operations/items/transaction_operation.h"
#include "api/regions/strong_tables.h"
#include "cluster/transactions/token_claims.h"
#include "model/assert.h"
#include "model/checksum.h"
#include "net/gateway/dispatch_json.h"
#include "os/mutex.h"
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
struct Transactions::Run {
  api::RequestPtr request;
  net::CallContext context;
  net::Done done;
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
  os::Mutex mutex;
  std::optional<cluster::TransactionAttempt> writing GUARDED_BY(mutex);
  std::optional<cluster::TransactionReading> reading GUARDED_BY(mutex);

  const api::TransactionRequest& typed() const { return static_cast<const api::TransactionRequest&>(*request); }
  bool writes() const { return typed().writes; }
  const std::vector<api::RequestPtr>& parts() const { return operation_of(*request).parts(*request); }
  api::Result<api::BatchAnswer> take_answer() {
    const os::MutexLock lock(mutex);
    return writes() ? writing->take_answer() : reading->take_answer();
  }
};

// A step about items that may lie in several partitions.
struct Transactions::FanOut {
  TransactionSend send;  // without its locks
  std::shared_ptr<const api::TransactionNames> names;
  Clock::time_point deadline;
  net::Done done;
  std::optional<api::Error> error;  // the first that is final
  api::Answer answer = api::BatchAnswer{};

  // The outcome in one partition.
  struct Part {
    std::optional<api::Result<api::Answer>> result;  // nothing if it has split or has no leader
    std::vector<LockName> again;
  };
  // Ends a round, and returns the items that need another.
  std::vector<LockName> record(std::vector<Part> parts) {
    std::vector<LockName> again;
    for (Part& part : parts) {
      again.insert(again.end(), part.again.begin(), part.again.end());
      if (part.result && part.result->ok()) answer = std::move(**part.result);
      if (part.result && !part.result->ok() && !error) error = std::move(part.result->error());
    }
    return again;
  }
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
  auto run = std::make_shared<Run>();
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
  run->done = std::move(done);
  run->token ? attempt_with_token(run, batch_of(context), false) : attempt(run, batch_of(context));
  return {};
}

// The first transaction with a token creates the table of tokens.
void Transactions::attempt_with_token(const RunPtr& run, RequestBatch* batch, bool created) {
  if (find_open_table(caller_.routes(), model::kTokenTableName, caller_.alone()) != nullptr) [[likely]]
    return attempt(run, batch);
  if (created) return run->done(api::service_unavailable("The table of the transactions' tokens is being created; retry", 50));
  net::CallContext context;
  context.request_id = new_id();
  context.deadline = run->context.deadline;
  net::dispatch_typed(*node_, api::create_token_table_call(), std::move(context), [this, run](api::Result<api::Answer> result) {
    if (!result.ok()) return run->done(api::Failure(std::move(result.error())));
    if (caller_.alone()) return attempt_with_token(run, nullptr, true);
    caller_.peers().refresh(run->context.deadline, held_bytes(run->context.body),
                            [this, run](Freshness /*freshness*/) { attempt_with_token(run, nullptr, true); });
  });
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
void Transactions::attempt(const RunPtr& run, RequestBatch* batch) {
  const RoutesPtr routes = caller_.routes();
  run->names = new_names(*run);
  run->groups.clear();
  std::unordered_map<model::PartitionId, size_t> groups;
  for (uint32_t i = 0; i < run->located->items.size(); ++i) {
    const LockName& item = run->located->items[i];
    const cluster::TableRoute* table = routes ? routes->map.find(item.table) : nullptr;
    if (!table || table->table->id != run->located->tables[i]->id) return run->done(api::resource_not_found());
    const auto [group, is_new] = groups.try_emplace(table->at(item.key).id, run->groups.size());
    if (is_new) run->groups.emplace_back();
    run->groups[group->second].push_back(i);
  }
  ++run->attempts;
  std::vector<TransactionSend> sends;
  {
    const os::MutexLock lock(run->mutex);
    if (run->writes()) {
      const bool retries = run->attempts < kTransactionAttemptsMax && Clock::now() < run->retries_until;
      run->judge_waits |= run->writing && run->writing->was_refused_by_judge();
      auto token = run->writing ? run->writing->token() : run->token;
      run->writing.emplace(run->names, run->located->items, run->groups, run->context.repeated, retries, std::move(token));
      sends = run->writing->begin();
    } else {
      auto earlier = run->reading ? run->reading->marks() : cluster::TransactionReading::Marks();
      run->reading.emplace(run->groups, std::move(earlier));
      sends = run->reading->begin();
    }
  }
  send(run, std::move(sends), batch);
}

void Transactions::send(const RunPtr& run, std::vector<TransactionSend> sends, RequestBatch* batch) {
  for (TransactionSend& one : sends) {
    const bool of_actions = one.phase == TransactionPhase::kLock || one.phase == TransactionPhase::kJudge ||
                            one.phase == TransactionPhase::kDecide || one.phase == TransactionPhase::kRead ||
                            one.phase == TransactionPhase::kReadAgain;
    if (of_actions) {
      send_actions(run, one, batch);
      continue;
    }
    if (one.phase == TransactionPhase::kClaim) {
      send_claim(run, std::move(one), batch);
      continue;
    }
    auto fan_out = std::make_shared<FanOut>();
    fan_out->send = {.phase = one.phase, .locks = {}, .repeated = one.repeated, .claim = one.claim};
    fan_out->names = cluster::names_of_send(one, *run->names);
    fan_out->deadline = run->context.deadline;
    std::vector<LockName> locks = one.locks;
    fan_out->done = [this, run, sent = std::move(one)](api::Result<api::Answer> answer) {
      on_reply(run, sent, std::move(answer));
    };
    run_fan_out(fan_out, std::move(locks), 0, false);
  }
}

void Transactions::send_actions(const RunPtr& run, const TransactionSend& send, RequestBatch* batch) {
  const RoutesPtr routes = caller_.routes();
  const std::vector<uint32_t>& members = run->groups[send.group];
  auto step = cluster::step_of_actions(send, run->names, run->parts(), members);
  step->region = run->request->region;
  step->digest = run->digest;
  if (send.phase == TransactionPhase::kJudge && run->judge_waits) step->handles_conflicts = false;
  step->body = run->context.body;
  std::vector<std::string> keys;
  for (const uint32_t i : members) keys.push_back(run->located->items[i].key);
  const LockName& first = run->located->items[members.front()];
  auto done = [this, run, send](api::Result<api::Answer> answer) { on_reply(run, send, std::move(answer)); };
  const cluster::TableRoute* table = routes ? routes->map.find(first.table) : nullptr;
  if (!table || table->table->id != first.table_id)
    return done(api::not_leading("The table was removed since the request was sent"));
  const cluster::Partition& partition = table->at(first.key);
  const auto is_there = [&](const std::string& key) { return partition.range.contains(key); };
  if (!std::ranges::all_of(keys, is_there)) return done(api::not_leading("The partition has split since the request was sent"));
  auto call =
      new_step_call(std::move(step), partition, run->located->tables[members.front()], std::move(keys), run->context.deadline);
  call->trace = run->context.trace;
  caller_.dispatch(routes, std::move(call), std::move(done), batch);
}

void Transactions::send_claim(const RunPtr& run, TransactionSend send, RequestBatch* batch) {
  const RoutesPtr routes = caller_.routes();
  const cluster::TableRoute* table = routes ? routes->map.find(model::kTokenTableName) : nullptr;
  if (table == nullptr) return on_reply(run, send, api::service_unavailable("The node is stopping", 50));
  std::vector<std::string> keys{send.locks.front().key};
  const cluster::Partition& partition = table->at(keys.front());
  auto step = cluster::step_of_items(send, run->names, std::move(send.locks));
  auto call = new_step_call(std::move(step), partition, table->table, std::move(keys), run->context.deadline);
  auto done = [this, run](api::Result<api::Answer> answer) {
    on_reply(run, {.phase = TransactionPhase::kClaim, .locks = {}}, std::move(answer));
  };
  caller_.dispatch(routes, std::move(call), std::move(done), batch);
}

void Transactions::on_reply(const RunPtr& run, const TransactionSend& sent, api::Result<api::Answer> answer) {
  std::vector<TransactionSend> sends;
  std::optional<TransactionEnd> end;
  {
    const os::MutexLock lock(run->mutex);
    const auto deliver = [&](auto& machine) {
      const bool open = !machine.end();
      sends = machine.on_reply(sent, std::move(answer));
      if (open) end = machine.end();
    };
    if (run->writing) {
      deliver(*run->writing);
    } else {
      deliver(*run->reading);
    }
  }
  send(run, std::move(sends), nullptr);
  if (!end) return;
  // If another coordinator has committed the other partitions, no response has told this node where their logs have the writes.
  // A repeated transaction may have had more partitions than this node's map shows.
  const bool may_have_others = (*end == TransactionEnd::kDone && run->groups.size() > 1) || *end == TransactionEnd::kRepeated;
  if (may_have_others && run->writes() && sent.phase != TransactionPhase::kCommit)
    forget_read_floors(caller_.routes(), run->located->items);
  this->end(run, *end);
}

void Transactions::end(const RunPtr& run, TransactionEnd end) {
  const Clock::time_point now = Clock::now();
  if (end == TransactionEnd::kAgain) {
    const bool in_time =
        run->writes() ? now < run->context.deadline && run->attempts < kTransactionAttemptsMax : now < run->retries_until;
    if (in_time) return attempt(run, nullptr);
  }
  api::Result<api::BatchAnswer> answer = run->take_answer();
  using Outcome = monitoring::TransactionOutcome;
  if (!answer.ok()) {
    metrics_.transactions(answer.error().code == api::ErrorCode::kInternalServerError ? Outcome::kUnknown : Outcome::kRefused)
        .Increment();
    return run->done(api::Failure(std::move(answer.error())));
  }
  const bool repeated = end == TransactionEnd::kRepeated;
  const auto conflicts = std::ranges::count_if(answer->parts, [](const auto& part) {
    const auto* error = std::get_if<api::Error>(&part);
    return error && error->code == api::ErrorCode::kTransactionConflict;
  });
  if (conflicts != 0) metrics_.transaction_conflicts_total.Increment(static_cast<double>(conflicts));
  api::Result<api::Answer> combined = operation_of(*run->request).combine(*run->request, std::move(*answer));
  metrics_.transactions(!combined.ok() ? Outcome::kCanceled : repeated ? Outcome::kRepeated : Outcome::kDone).Increment();
  if (combined.ok() && !run->token && run->digest != api::TransactionId{})
    tokens_.committed(run->transaction, run->digest, run->located->items.front().table_id, steady_micros());
  run->done(std::move(combined));
}

// --- items by their keys
// -----------------------------------------------------------------------------------------------------

void Transactions::step(TransactionPhase phase, std::shared_ptr<const api::TransactionNames> names, std::vector<LockName> locks,
                        Clock::time_point deadline, net::Done done) {
  auto fan_out = std::make_shared<FanOut>();
  fan_out->send.phase = phase;
  fan_out->names = std::move(names);
  fan_out->deadline = deadline;
  fan_out->done = std::move(done);
  run_fan_out(fan_out, std::move(locks), 0, false);
}

void Transactions::step_for_read(const cluster::LockedRead::Step& step, Clock::time_point deadline, net::Done done) {
  struct Waiting {
    net::Done done;
    std::atomic_flag ended = {};
  };
  const auto end = [waiting = std::make_shared<Waiting>(std::move(done))](api::Result<api::Answer> result) {
    if (!waiting->ended.test_and_set()) std::exchange(waiting->done, {})(std::move(result));
  };
  // The deadline does not end a step that a replica on this node has taken.
  caller_.mailbox()->push(StepPause{deadline, [end](bool) { end(api::not_leading("The partition has not responded")); }});
  this->step(step.phase, step.names, step.items, deadline, end);
}

// Asks each partition that has some of them; those that split or are led elsewhere by then again, until the time is up.
void Transactions::run_fan_out(const std::shared_ptr<FanOut>& fan_out, std::vector<LockName> locks, uint32_t failures,
                               bool refreshed) {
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
    return caller_.peers().refresh(
        fan_out->deadline, held_bytes(nullptr), [this, fan_out, locks = std::move(locks), failures](Freshness freshness) mutable {
          if (freshness == Freshness::kFresh) return run_fan_out(fan_out, std::move(locks), failures, true);
          fan_out->done(api::internal_error("The cluster's metadata has no leader; the request timed out"));
        });
  }
  // An error of an earlier round goes first: callers take ResourceNotFoundException to mean that nothing is left to do.
  if (groups.empty()) return fan_out->done(fan_out->error ? api::Failure(*fan_out->error) : api::resource_not_found());
  const auto round = std::make_shared<Gather<FanOut::Part>>(groups.size(), [this, fan_out, failures](auto parts) {
    std::vector<LockName> again = fan_out->record(std::move(parts));
    if (!again.empty()) return retry_fan_out(fan_out, std::move(again), failures + 1);
    if (fan_out->error) return fan_out->done(api::Failure(std::move(*fan_out->error)));
    fan_out->done(std::move(fan_out->answer));
  });
  for (size_t slots = 0; auto& [id, group] : groups) {
    auto step = cluster::step_of_items(fan_out->send, fan_out->names, group.locks);
    std::vector<std::string> keys;
    for (const LockName& lock : group.locks) keys.push_back(lock.key);
    auto answered = [this, round, slot = slots++, deadline = fan_out->deadline, table = group.table->table,
                     inquires = fan_out->send.phase == TransactionPhase::kInquire,
                     locks = std::move(group.locks)](api::Result<api::Answer> answer) mutable {
      const bool again = !answer.ok() && api::is_retriable(answer.error()) && Clock::now() < deadline &&
                         (inquires || caller_.reroutes(table->name, table->id));
      round->set(slot, again ? FanOut::Part{std::nullopt, std::move(locks)} : FanOut::Part{std::move(answer), {}});
    };
    caller_.dispatch(routes,
                     new_step_call(std::move(step), *group.partition, group.table->table, std::move(keys), fan_out->deadline),
                     std::move(answered), nullptr);
  }
}

// Always after a pause: a refusal may have come at once, from a router that is full.
void Transactions::retry_fan_out(const std::shared_ptr<FanOut>& fan_out, std::vector<LockName> locks, uint32_t failures) {
  caller_.pause(failures, [this, fan_out, locks = std::move(locks), failures](bool running) mutable {
    if (running) return run_fan_out(fan_out, std::move(locks), failures, false);
    fan_out->done(fan_out->error ? api::Failure(*fan_out->error) : api::service_unavailable("The node is stopping", 50));
  });
}

}  // namespace stator::actors
