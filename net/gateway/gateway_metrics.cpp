// What the gateway counts of each request: outcome, time and capacity, by operation and table.
#include "net/gateway/gateway_metrics.h"

#include <algorithm>

#include "api/operations/items/page_operation.h"
#include "api/partiql/request.h"
#include "api/registry/operation_properties.h"
#include "api/throttling.h"
#include "model/assert.h"
#include "monitoring/request_exception.h"
#include "net/gateway/recent_requests.h"
#include "net/gateway/request_id.h"
#include "net/gateway/request_kinds.h"
#include "net/gateway/request_log.h"
#include "net/http/source_header.h"

namespace stator::net {
namespace {

using monitoring::RequestOutcome;

std::string_view table_of_part(const api::Operation& operation, const api::Request& request, size_t part) {
  if (operation.kind() == api::OperationKind::kStatement)
    return static_cast<const api::StatementOperation&>(operation).table_of(request, part);
  STATOR_ASSERT(operation.kind() == api::OperationKind::kBatch, "only batches have parts");
  return static_cast<const api::BatchOperation&>(operation).parts(request)[part]->table_name;
}

// Only its answer tells how many statements a request has.
size_t count_parts(const api::Operation& operation, const api::Request& request, const api::Answer* answer) {
  if (operation.kind() == api::OperationKind::kBatch)
    return static_cast<const api::BatchOperation&>(operation).parts(request).size();
  const auto* batch = std::get_if<api::BatchAnswer>(answer);
  return batch == nullptr ? 0 : batch->parts.size();
}

std::vector<std::string_view> tables_of_parts(const api::Operation& operation, const api::Request& request, size_t parts) {
  std::vector<std::string_view> tables;
  for (size_t i = 0; i < parts; ++i) {
    const std::string_view table = table_of_part(operation, request, i);
    if (!table.empty() && std::ranges::find(tables, table) == tables.end()) tables.push_back(table);
  }
  return tables;
}

RequestOutcome outcome_of_error(const api::Error& error) {
  if (error.code == api::ErrorCode::kConditionalCheckFailed) return RequestOutcome::kConditionFailed;
  if (api::is_throttled(error)) return RequestOutcome::kThrottled;
  return api::error_shape(error.code).http_status >= 500 ? RequestOutcome::kSystemError : RequestOutcome::kUserError;
}

// `request` may be null unless it succeeded.
RequestClass class_of_request(const api::Request* request, RequestOutcome outcome) {
  if (outcome == RequestOutcome::kThrottled) return RequestClass::kThrottled;
  if (outcome == RequestOutcome::kSystemError) return RequestClass::kServerError;
  if (outcome != RequestOutcome::kSuccess) return RequestClass::kClientError;
  if (!is_on_items(*request->operation)) return RequestClass::kOther;
  return is_read(*request) ? RequestClass::kRead : RequestClass::kWrite;
}

// With access control, the readers of the list need no right to any table. So it must not show what may quote an item or a
// signature: statements, requests that were not parsed, and all messages but those that say which right a user lacks.
RequestDetails details_of_call(const AccessGuard* guard, std::string_view body, const CallOutcome& outcome) {
  if (guard == nullptr || (!guard->required() && !guard->is_too_weak()))
    return read_request_details(body, outcome.message, DetailScope::kAll);
  if (outcome.request == nullptr) return {};
  const bool is_denial = outcome.error == api::error_shape(api::ErrorCode::kAccessDenied).name;
  return read_request_details(body, is_denial ? outcome.message : "", DetailScope::kWithoutData);
}

std::string index_of_request(const api::Request* request) {
  if (const auto* page = dynamic_cast<const api::PageRequest*>(request)) return page->index_name.value_or("");
  const auto* statement = dynamic_cast<const partiql::StatementRequest*>(request);
  return statement == nullptr ? "" : statement->statement.index.value_or("");
}

// A search of vectors does not count what it reads.
std::optional<PageCounts> page_counts_of(const CallOutcome& outcome) {
  const auto* page = std::get_if<api::PageAnswer>(outcome.answer);
  if (page == nullptr || api::properties_of(*outcome.request->operation).work == model::WorkClass::kSearch) return std::nullopt;
  return PageCounts{page->scanned_count, page->count};
}

// The messages of other errors may quote the request, which those of server errors never do.
std::string reason_of_status(uint16_t status, std::string_view message) { return std::string(status >= 500 ? message : ""); }

}  // namespace

GatewayMetrics::GatewayMetrics(const GatewayOptions& options, monitoring::Metrics& metrics)
    : options_(options), metrics_(metrics), unknown_operation_(metrics.requests().add_operation("unknown", false)) {
  // rate() misses the first error of a series that did not exist before it. Unused numbers have the shape of a server error.
  for (size_t code = 0; code < kErrorCodesMax; ++code) {
    const api::ErrorShape& shape = api::error_shape(static_cast<api::ErrorCode>(code));
    if (static_cast<api::ErrorCode>(code) == api::ErrorCode::kConditionalCheckFailed) continue;
    using monitoring::ErrorClass;
    error_counters_[code] = &metrics_.errors(shape.http_status >= 500 ? ErrorClass::kSystem : ErrorClass::kUser, shape.name);
  }
}

void GatewayMetrics::count_error(const ServedOperation* served, const api::Error& error, const api::Request* request) {
  const RequestOutcome outcome = outcome_of_error(error);
  if (outcome == RequestOutcome::kConditionFailed) {
    metrics_.conditional_check_failed_total.Increment();
  } else if (outcome == RequestOutcome::kThrottled && served != nullptr) {
    served->metrics.throttled_requests_total.Increment();
  } else {
    const auto code = static_cast<size_t>(error.code);
    STATOR_ASSERT(code < kErrorCodesMax, "error codes are few");
    error_counters_[code]->Increment();
  }
  if (outcome == RequestOutcome::kSystemError && options_.delays != nullptr && (served == nullptr || served->client_work))
    options_.delays->add_failure();
  if (served != nullptr && request != nullptr) return count_request(*served, *request, nullptr, outcome, 0);
  count_outcome(served, nullptr, outcome, 0, {});
}

void GatewayMetrics::count_outcome(const ServedOperation* served, const api::Request* request, RequestOutcome outcome,
                                   double seconds, std::span<const std::string_view> tables) {
  metrics_.requests().add(served == nullptr ? unknown_operation_ : served->counted_as, outcome, seconds, tables);
  if (options_.recent == nullptr) return;
  const std::string_view operation = served == nullptr ? std::string_view("unknown") : served->operation->name();
  options_.recent->add(operation, class_of_request(request, outcome), seconds, tables);
}

void GatewayMetrics::count_request(const ServedOperation& served, const api::Request& request, const api::Answer* answer,
                                   RequestOutcome outcome, double seconds) {
  const size_t parts = count_parts(*served.operation, request, answer);
  if (parts == 0) {
    const std::string_view table = request.table_name;
    return count_outcome(&served, &request, outcome, seconds, {&table, table.empty() ? 0U : 1U});
  }
  count_outcome(&served, &request, outcome, seconds, tables_of_parts(*served.operation, request, parts));
}

void GatewayMetrics::count_delay(const ServedOperation& served, const os::RequestTrace& trace) const {
  if (options_.delays != nullptr && served.client_work) options_.delays->add(trace.longest_wait());
}

void GatewayMetrics::record(Exchange& exchange, const CallOutcome& outcome, std::string_view id, uint16_t status) const {
  const os::RequestTrace& trace = *exchange.trace();
  if (options_.request_log == nullptr || !options_.request_log->wants(outcome.failed, outcome.end - trace.start())) return;
  std::string tables;
  if (const api::Request* request = outcome.request) {
    const api::Operation& operation = *request->operation;
    for (const std::string_view table : tables_of_parts(operation, *request, count_parts(operation, *request, outcome.answer)))
      tables.append(tables.empty() ? "" : ",").append(table);
    if (tables.empty()) tables = request->table_name;
  }
  RequestDetails details;
  if (options_.explains_requests) details = details_of_call(options_.guard, exchange.request().body, outcome);
  if (outcome.request == nullptr) tables = details.table;
  const auto total = std::chrono::duration_cast<std::chrono::microseconds>(outcome.end - trace.start());
  const auto header = [&](std::string_view name) { return std::string(exchange.request().header(name).value_or("")); };
  options_.request_log->add(
      {std::string(id), outcome.operation, std::move(tables), exchange.user(), status, outcome.error, outcome.failed, total,
       trace.times(outcome.end), trace.injected_micros(), std::move(details), header(kSourceHeader), trace.place(),
       reason_of_status(status, outcome.message), std::string(attempt_of(exchange.request()).invocation_id),
       header("x-amzn-trace-id"), header("traceparent"), index_of_request(outcome.request), page_counts_of(outcome)},
      outcome.end);
}

// The request has not been read or is gone, so only its error is known.
void GatewayMetrics::record_refusal(const api::Error& error) {
  count_error(nullptr, error);
  if (options_.request_log == nullptr) return;
  RequestRecord record;
  record.operation = "unknown";
  record.status = api::error_shape(error.code).http_status;
  record.error = api::error_shape(error.code).name;
  record.failed = true;
  record.reason = reason_of_status(record.status, error.message);
  if (options_.explains_requests) record.details.message = error.message;
  if (error.code == api::ErrorCode::kServiceUnavailable) record.times.shed = model::ShedReason::kOverloaded;
  options_.request_log->add(std::move(record), os::WorkClock::now());
}

void GatewayMetrics::record_exception(const std::exception& exception) noexcept {
  monitoring::log_request_exception(exceptions_, exception);
  try {
    const std::string type = model::without_details(monitoring::exception_text(exception));
    record_refusal(api::internal_error("Unexpected failure: " + type).error);
  } catch (const std::exception& second) {
    exceptions_.log_error("a failed request cannot be recorded: {}", second.what());
  }
}

void GatewayMetrics::count_answer(const ServedOperation& served, const api::Request& request, const api::Answer& answer,
                                  double seconds) {
  served.metrics.request_duration_seconds.Observe(seconds);
  count_request(served, request, &answer, RequestOutcome::kSuccess, seconds);
  monitoring::TableCapacity& capacity = metrics_.consumed_capacity();
  if (const auto* item = std::get_if<api::ItemAnswer>(&answer)) {
    capacity.add(request.table_name, item->capacity.read_units, item->capacity.write_units);
  } else if (const auto* page = std::get_if<api::PageAnswer>(&answer)) {
    capacity.add(request.table_name, page->capacity.read_units, page->capacity.write_units, page->scanned_count, page->count);
    served.metrics.returned_items_total.Increment(static_cast<double>(page->items.size() + page->search.hits.size()));
  } else if (const auto* batch = std::get_if<api::BatchAnswer>(&answer)) {
    for (size_t i = 0; i < batch->parts.size(); ++i) {
      const auto* part = std::get_if<api::ItemAnswer>(&batch->parts[i]);
      if (part == nullptr) continue;
      capacity.add(table_of_part(*served.operation, request, i), part->capacity.read_units, part->capacity.write_units);
    }
  }
}

}  // namespace stator::net
