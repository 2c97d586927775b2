// Reading, checking and describing faults.
#include "net/faults/fault.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "api/json_fields.h"
#include "api/operations/shared/common.h"
#include "api/registry/registry.h"
#include "monitoring/log.h"
#include "net/faults/transient_statuses.h"

namespace stator::net {
namespace {

// In the order of FaultKind.
constexpr std::array<std::string_view, 8> kFaultKindNames{"throttle", "error",     "latency",     "unprocessed",
                                                          "conflict", "index-lag", "slow-status", "hold-expiry"};
constexpr std::array<std::string_view, 7> kFaultMembers{"kind", "table", "operation", "rate", "seed", "delay_ms", "count"};

std::string_view fault_kind_name(FaultKind kind) { return kFaultKindNames[static_cast<size_t>(kind)]; }

// Empty if the delay suits the kind.
std::string fault_delay_problem(const Fault& fault, uint64_t delay_ms) {
  const bool delays =
      fault.kind == FaultKind::kLatency || fault.kind == FaultKind::kIndexLag || fault.kind == FaultKind::kSlowStatus;
  if (!delays) return delay_ms == 0 ? "" : "only latency, index-lag and slow-status have a delay";
  const auto most = static_cast<uint64_t>((fault.kind == FaultKind::kLatency ? kFaultLatencyMax : kFaultDelayMax).count());
  if (delay_ms >= 1 && delay_ms <= most) return {};
  return fmt::format("{} needs a delay of 1 to {} ms", fault_kind_name(fault.kind), most);
}

}  // namespace

bool fault_applies(const Fault& fault, const api::Operation& operation) {
  if (fault.operation != nullptr && fault.operation != &operation) return false;
  const api::OperationKind kind = operation.kind();
  switch (fault.kind) {
    case FaultKind::kUnprocessed:
      return kind == api::OperationKind::kBatch && !operation.is_transaction();
    case FaultKind::kConflict:
      // Single writes conflict with transactions too, but only a fault that names them expects that.
      return operation.is_transaction() || (fault.operation != nullptr && kind == api::OperationKind::kItem &&
                                            static_cast<const api::ItemOperation&>(operation).writes());
    case FaultKind::kIndexLag:
    case FaultKind::kHoldExpiry:
      return false;
    case FaultKind::kSlowStatus:
      return changes_table_status(operation);
    case FaultKind::kThrottle:
    case FaultKind::kError:
    case FaultKind::kLatency:
      break;
  }
  if (kind == api::OperationKind::kStatic) return false;  // the gateway answers these itself
  return fault.operation != nullptr || (kind != api::OperationKind::kTables && kind != api::OperationKind::kStream);
}

model::Result<Fault, std::string> read_fault(const api::json::Value& body) {
  const auto wrong = [](std::string why) { return model::Failure(std::move(why)); };
  const auto has = [&](std::string_view name) { return api::json::member(body, name).has_value(); };
  for (const auto member : api::json::object_of(body)) {
    if (std::ranges::find(kFaultMembers, member.key) == kFaultMembers.end())
      return wrong(fmt::format("a fault has only the members {}", fmt::join(kFaultMembers, ", ")));
  }
  Fault fault;
  const auto kind = std::ranges::find(kFaultKindNames, api::json::text_field(body, "kind").value_or(""));
  if (kind == kFaultKindNames.end()) return wrong(fmt::format("the kind must be one of {}", fmt::join(kFaultKindNames, ", ")));
  fault.kind = static_cast<FaultKind>(kind - kFaultKindNames.begin());
  if (has("table")) {
    const auto name = api::table_name_of(api::json::text_field(body, "table").value_or(""));
    if (!name) return wrong("the table must be a table's name: 3 to 255 letters, digits, '_', '-' or '.'");
    fault.table = *name;
  }
  if (has("operation")) {
    fault.operation = api::find_operation(api::json::text_field(body, "operation").value_or(""));
    if (fault.operation == nullptr) return wrong("the operation must be named as in DynamoDB's API, such as PutItem");
    if (!fault_applies(fault, *fault.operation))
      return wrong(fmt::format("{} cannot be injected into {}", *kind, fault.operation->name()));
  }
  if (const auto rate = api::json::member(body, "rate")) {
    if (rate->get(fault.rate) != simdjson::SUCCESS || !(fault.rate > 0 && fault.rate <= 1))
      return wrong("the rate must be above 0 and at most 1");
    if (fault.kind == FaultKind::kIndexLag && fault.rate != 1) return wrong("index-lag delays all writes: leave out the rate");
  }
  for (const std::string_view name : {"seed", "delay_ms", "count"}) {
    if (has(name) && !api::json::number_field(body, name)) return wrong(fmt::format("{} must be a whole number", name));
  }
  fault.seed = api::json::number_field(body, "seed").value_or(fault.seed);
  fault.count = api::json::number_field(body, "count").value_or(0);
  if (has("count") && fault.count == 0) return wrong("the count must be at least 1");
  if (has("count") && fault.kind == FaultKind::kIndexLag) return wrong("index-lag delays all writes: leave out the count");
  if (fault.kind == FaultKind::kHoldExpiry && (fault.rate != 1 || fault.count != 0))
    return wrong("hold-expiry keeps all expired items: leave out the rate and the count");
  const uint64_t delay_ms = api::json::number_field(body, "delay_ms").value_or(0);
  if (std::string problem = fault_delay_problem(fault, delay_ms); !problem.empty()) return wrong(std::move(problem));
  fault.delay = std::chrono::milliseconds(delay_ms);
  return fault;
}

void write_fault(const Fault& fault, api::json::Writer& out) {
  const auto text_or_null = [&](std::string_view text) { text.empty() ? out.null() : out.string(text); };
  out.key("kind").string(fault_kind_name(fault.kind));
  out.key("table");
  text_or_null(fault.table);
  out.key("operation");
  text_or_null(fault.operation != nullptr ? fault.operation->name() : "");
  out.key("rate").number(fault.rate).key("seed").raw(std::to_string(fault.seed)).key("delay_ms").integer(fault.delay.count());
  if (fault.count != 0) out.key("count").raw(std::to_string(fault.count));
  out.key("description").string(describe_fault(fault));
}

std::string describe_fault(const Fault& fault) {
  const std::string table = fault.table.empty() ? "any table" : fault.table;
  if (fault.kind == FaultKind::kIndexLag) return fmt::format("global indexes of {} lag by {} ms", table, fault.delay.count());
  if (fault.kind == FaultKind::kHoldExpiry) return "keep the expired items of " + table;
  std::string_view requests = "requests";
  if (fault.kind == FaultKind::kUnprocessed) requests = "batches";
  if (fault.kind == FaultKind::kConflict) requests = "transactions";
  if (fault.kind == FaultKind::kSlowStatus) requests = "table changes";
  if (fault.operation != nullptr) requests = fault.operation->name();
  std::string effect = "throttle";
  if (fault.kind == FaultKind::kError) effect = "answer 500 to";
  if (fault.kind == FaultKind::kLatency) effect = fmt::format("add {} ms to", fault.delay.count());
  if (fault.kind == FaultKind::kUnprocessed) effect = "leave unprocessed";
  if (fault.kind == FaultKind::kConflict) effect = "report a conflict to";
  if (fault.kind == FaultKind::kSlowStatus) effect = fmt::format("hold for {} ms the status of", fault.delay.count());
  const std::string_view items = fault.kind == FaultKind::kUnprocessed ? "the items of " : "";
  if (fault.count != 0 && fault.rate == 1)
    return fmt::format("{} {}{} on {}: the next {}", effect, items, requests, table, fault.count);
  return fmt::format("{} {:g}% of {}{} on {}{}", effect, fault.rate * 100, items, requests, table,
                     fault.count == 0 ? "" : fmt::format(", {} in all", fault.count));
}

}  // namespace stator::net
