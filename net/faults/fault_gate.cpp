// Injected errors have DynamoDB's own types and texts, so that SDKs retry them as they would there.
#include "net/faults/fault_gate.h"

#include <algorithm>

#include "api/cancellation.h"
#include "api/operations/items/batch_operation.h"
#include "api/operations/statements/batch_execute_statement.h"
#include "api/partiql/request.h"
#include "api/registry/operation_properties.h"
#include "api/throttling.h"
#include "net/gateway/request_id.h"
#include "net/gateway/request_kinds.h"

namespace stator::net {
namespace {

// The table of each part; a request without parts is its own.
std::vector<std::string_view> tables_of_parts(const api::Request& request) {
  std::vector<std::string_view> tables;
  if (request.operation->kind() == api::OperationKind::kBatch) {
    for (const api::RequestPtr& part : static_cast<const api::BatchOperation&>(*request.operation).parts(request))
      tables.push_back(part->table_name);
  } else if (const auto* list = dynamic_cast<const partiql::StatementListRequest*>(&request)) {
    for (const partiql::StatementPtr& statement : list->statements) tables.push_back(statement->table_name);
  } else {
    tables.push_back(request.table_name);
  }
  return tables;
}

api::Failure injected_refusal(const api::Request& request, const FaultVerdict& verdict,
                              std::span<const std::string_view> tables) {
  const api::OperationKind kind = request.operation->kind();
  if (verdict.refusal == FaultKind::kError) return api::internal_error("Internal server error");
  if (verdict.refusal == FaultKind::kConflict) {
    if (kind == api::OperationKind::kItem) return api::transaction_conflict();
    api::CancellationReasons reasons;
    reasons.of_actions.resize(tables.size());
    reasons.of_actions[verdict.refused_part] = api::transaction_conflict().error;
    return api::transaction_canceled(std::move(reasons));
  }
  const bool searches = api::properties_of(*request.operation).work == model::WorkClass::kSearch;
  if (kind == api::OperationKind::kTables || kind == api::OperationKind::kStream || searches)
    return api::Failure(api::Error{api::ErrorCode::kThrottling, "Rate exceeded", {}, 0});
  api::ThrottlingCause cause;
  cause.table = tables[verdict.refused_part];
  cause.access = is_read(request) ? api::ThrottledAccess::kRead : api::ThrottledAccess::kWrite;
  return api::throttled(cause, request.region);
}

// The body of a batch with only the parts that are not withheld. Other nodes parse the body again, so it has to be a real
// request: the one that a client would make of the unprocessed items, if these parts were the unprocessed ones.
std::string body_without(const std::vector<bool>& withheld, const api::BatchRequest& batch) {
  api::BatchAnswer inverse;
  for (const bool left_out : withheld) {
    if (left_out) {
      inverse.parts.emplace_back(api::ItemAnswer{});
    } else {
      inverse.parts.emplace_back(api::Error{});
    }
  }
  std::string answer;
  api::json::Writer answer_writer(answer);
  batch.operation->write_answer(batch, inverse, answer_writer);
  api::json::Parser parser;
  const auto parsed = parser.parse(answer);
  const auto items = parsed ? api::json::member(*parsed, is_read(batch) ? "UnprocessedKeys" : "UnprocessedItems") : std::nullopt;
  std::string body;
  api::json::Writer out(body);
  out.begin_object();
  if (items) out.key("RequestItems").raw(simdjson::minify(*items));
  if (batch.capacity != api::ReturnConsumedCapacity::kNone)
    out.key("ReturnConsumedCapacity").string(batch.capacity == api::ReturnConsumedCapacity::kIndexes ? "INDEXES" : "TOTAL");
  if (batch.collection_metrics) out.key("ReturnItemCollectionMetrics").string("SIZE");
  out.end_object();
  return body;
}

// The body of a BatchExecuteStatement in which the refused statements are blank. Other nodes plan the batch again from its body,
// and have to leave out the same statements.
std::string body_with_blanks(const std::string& original, const std::vector<std::optional<api::Error>>& refused) {
  api::json::Parser parser;
  const auto parsed = parser.parse(original);
  if (!parsed) return original;
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("Statements").begin_array();
  size_t part = 0;
  for (const api::json::Value statement : api::json::array_of(*api::json::member(*parsed, "Statements")))
    out.raw(refused.at(part++) ? R"({"Statement":" "})" : simdjson::minify(statement));
  out.end_array();
  if (const auto capacity = api::json::member(*parsed, "ReturnConsumedCapacity"))
    out.key("ReturnConsumedCapacity").raw(simdjson::minify(*capacity));
  out.end_object();
  return body;
}

// A deleted table's tags and resource policy are gone, so access control could not tell whether the caller may see the rest.
void reduce_to_status(api::TableAnswer& answer) {
  api::TableAnswer reduced;
  reduced.table.name = answer.table.name;
  reduced.table.status = answer.table.status;
  answer = std::move(reduced);
}

// A retry may lose other parts, and must not be answered with what the same positions did in the first attempt.
void vary_request_id(CallContext& context, std::string_view remaining_parts) {
  const std::string_view id(reinterpret_cast<const char*>(context.request_id.data()), context.request_id.size());
  context.request_id = RequestIds::of_client(id, {}, {}, remaining_parts);
}

}  // namespace

FaultGate::FaultGate(Dispatcher& node, FaultTable& faults)
    : node_(node), faults_(faults), timer_([this](const std::stop_token& stop) { release_when_due(stop); }) {}

void FaultGate::execute(api::RequestPtr request, CallContext context, Done done) {
  const std::vector<std::string_view> tables = tables_of_parts(*request);
  const FaultVerdict verdict = faults_.decide(*request->operation, tables);
  if (verdict.delay.count() != 0) done = delayed(std::move(done), Clock::now() + verdict.delay, context.trace);
  // The test has asked for this error, also for the SDK's retries.
  if (verdict.refusal)
    return done(api::with_cause(api::ErrorCause::kNoAttemptApplied, injected_refusal(*request, verdict, tables)));
  if (auto admitted = faults_.admit(*request, tables); !admitted) {
    if (dynamic_cast<const partiql::StatementListRequest*>(request.get()) == nullptr)
      return done(api::Failure(std::move(admitted).error()));
    return refuse_statements(*request, tables, std::move(context), std::move(done));
  }
  if (request->operation->kind() == api::OperationKind::kTables) {
    const bool authorized = context.authorized_tables != nullptr;
    done = [this, request, authorized, done = std::move(done)](api::Result<api::Answer> result) mutable {
      const bool was_refused = !result;
      faults_.apply_statuses(*request, result);
      if (authorized && was_refused && result) reduce_to_status(std::get<api::TableAnswer>(*result));
      done(std::move(result));
    };
  }
  if (!verdict.withheld.empty()) return execute_without(verdict.withheld, *request, std::move(context), std::move(done));
  node_.execute(std::move(request), std::move(context), std::move(done));
}

// A statement on a table that is CREATING or DELETING fails like one on a missing table: alone in a batch, and as the reason
// for which a transaction is canceled.
void FaultGate::refuse_statements(const api::Request& list, std::span<const std::string_view> tables, CallContext context,
                                  Done done) {
  api::CancellationReasons reasons;
  std::string refused;  // a digit for each statement
  for (const std::string_view& table : tables) {
    const auto admitted = faults_.admit(list, {&table, 1});
    reasons.of_actions.push_back(admitted ? std::nullopt : std::optional(admitted.error()));
    refused += admitted ? '0' : '1';
  }
  // The status may have ended since it refused the whole request.
  const bool any = refused.find('1') != std::string::npos;
  if (list.operation->is_transaction())
    return done(any ? api::transaction_canceled(std::move(reasons)) : api::resource_not_found());
  if (context.body) context.body = std::make_shared<const std::string>(body_with_blanks(*context.body, reasons.of_actions));
  vary_request_id(context, refused);
  node_.execute(api::BatchExecuteStatement::with_refusals(list, reasons.of_actions), std::move(context), std::move(done));
}

void FaultGate::execute_without(const std::vector<bool>& withheld, const api::Request& batch, CallContext context, Done done) {
  auto body = std::make_shared<const std::string>(body_without(withheld, static_cast<const api::BatchRequest&>(batch)));
  api::json::Parser parser;
  const auto value = parser.parse(*body);
  if (!value) return done(api::Failure(value.error()));
  auto smaller = batch.operation->parse(*value, {batch.region, batch.host});
  if (!smaller) return done(api::Failure(smaller.error()));
  if (context.body) context.body = std::move(body);
  vary_request_id(context, simdjson::minify(*value));
  auto merge = [withheld, done = std::move(done)](api::Result<api::Answer> result) mutable {
    auto* processed = result.ok() ? std::get_if<api::BatchAnswer>(&result.value()) : nullptr;
    if (processed == nullptr) return done(std::move(result));
    api::BatchAnswer whole;
    auto next = processed->parts.begin();
    for (const bool left_out : withheld) {
      if (left_out || next == processed->parts.end()) {
        whole.parts.emplace_back(api::service_unavailable("injected", 0).error);
      } else {
        whole.parts.push_back(std::move(*next++));
      }
    }
    done(api::Answer(std::move(whole)));
  };
  node_.execute(std::move(*smaller), std::move(context), std::move(merge));
}

// The answer waits, not the request: a client that gives up meanwhile has written all the same, as can happen with DynamoDB.
Done FaultGate::delayed(Done done, Clock::time_point until, std::shared_ptr<os::RequestTrace> trace) {
  return [this, until, trace = std::move(trace), done = std::move(done)](api::Result<api::Answer> result) mutable {
    os::MutexLock lock(mutex_);
    if (!delaying_) {
      lock.unlock();
      return done(std::move(result));
    }
    if (trace) trace->delay(Clock::now(), until);
    answers_.emplace(until, [done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
    changed_.notify_one();
  };
}

void FaultGate::release_when_due(const std::stop_token& stop) {
  os::MutexLock lock(mutex_);
  while (changed_.wait(lock, stop, [&]() REQUIRES(mutex_) { return !answers_.empty(); })) {
    const Clock::time_point due = answers_.begin()->first;
    if (changed_.wait_until(lock, stop, due, [&]() REQUIRES(mutex_) { return answers_.begin()->first < due; })) continue;
    auto answer = answers_.extract(answers_.begin());
    lock.unlock();
    answer.mapped()();
    lock.lock();
  }
}

void FaultGate::stop_delaying() {
  {
    const os::MutexLock lock(mutex_);
    delaying_ = false;
  }
  timer_.request_stop();
  if (timer_.joinable()) timer_.join();
}

}  // namespace stator::net
