// A trigger's members, in one order.
#include "api/internal/trigger.h"

#include "api/internal/shapes.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/requester.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

constexpr Shape kTriggerName = name_of("TriggerName", {1, 255});
constexpr Shape kUrl = string_of("Url", {1, 2'048});
constexpr Shape kCommand = string_of("Command", {1, 8'192});
// A consumer group's row holds no later time (consumers/group_table.cpp).
constexpr Shape kStart = long_of("StartMilliseconds", {0, 999'999'999'999'999});
constexpr Shape kBatchSize = integer_of("BatchSize", {1, 1'000});
constexpr Shape kWindow = integer_of("MaximumBatchingWindowInSeconds", {0, 300});
constexpr Shape kParallel = integer_of("ParallelizationFactor", {1, 10});
constexpr Shape kRetries = integer_of("MaximumRetryAttempts", {-1, 10'000});
constexpr Shape kAge = integer_of("MaximumRecordAgeInSeconds", {-1, 604'800});
constexpr Shape kTimeout = integer_of("Timeout", {1, 900});
constexpr Shape kSwitch = boolean_of("Boolean");
constexpr Shape kPattern = string_of("Pattern", {1, 4'096});
constexpr Shape kFilters = list_of("Filters", kPattern, {0, 10});

constexpr Member kTriggerMembers[] = {
    {"TriggerName", &kTriggerName, kRequired},
    {"TableName", &shapes::kTableName, kRequired},
    {"Webhook", &kUrl},
    {"Command", &kCommand},
    {"OnFailure", &kUrl},
    {"StartMilliseconds", &kStart},
    {"BatchSize", &kBatchSize},
    {"MaximumBatchingWindowInSeconds", &kWindow},
    {"ParallelizationFactor", &kParallel},
    {"MaximumRetryAttempts", &kRetries},
    {"MaximumRecordAgeInSeconds", &kAge},
    {"Timeout", &kTimeout},
    {"BisectBatchOnFunctionError", &kSwitch},
    {"ReportBatchItemFailures", &kSwitch},
    {"Filters", &kFilters},
};

}  // namespace

constinit const Shape kTriggerShape = structure_of("CreateTriggerInput", kTriggerMembers);

Trigger read_trigger(const json::Value& body) {
  const auto text = [&](std::string_view name) { return std::string(read_text(body, name).value_or("")); };
  const auto number = [&](std::string_view name, int64_t& value) { value = read_integer(body, name).value_or(value); };
  Trigger trigger;
  trigger.name = text("TriggerName");
  trigger.table = text("TableName");
  trigger.webhook = text("Webhook");
  trigger.command = text("Command");
  trigger.on_failure = text("OnFailure");
  number("StartMilliseconds", trigger.start_ms);
  number("BatchSize", trigger.batch_size);
  number("MaximumBatchingWindowInSeconds", trigger.window_s);
  number("ParallelizationFactor", trigger.parallel);
  number("MaximumRetryAttempts", trigger.retries);
  number("MaximumRecordAgeInSeconds", trigger.max_age_s);
  number("Timeout", trigger.timeout_s);
  trigger.bisects = read_boolean(body, "BisectBatchOnFunctionError", false);
  trigger.reports_failures = read_boolean(body, "ReportBatchItemFailures", false);
  if (const auto filters = json::member(body, "Filters")) {
    for (const json::Value& filter : json::array_of(*filters)) trigger.filters.emplace_back(json::text_of(filter));
  }
  trigger.created_micros = static_cast<uint64_t>(read_integer(body, "CreatedMicroseconds").value_or(0));
  trigger.requester = read_requester(body);
  return trigger;
}

std::string trigger_json(const Trigger& trigger) {
  std::string text;
  json::Writer out(text);
  out.begin_object().key("TriggerName").string(trigger.name).key("TableName").string(trigger.table);
  if (!trigger.webhook.empty()) out.key("Webhook").string(trigger.webhook);
  if (!trigger.command.empty()) out.key("Command").string(trigger.command);
  if (!trigger.on_failure.empty()) out.key("OnFailure").string(trigger.on_failure);
  if (trigger.start_ms >= 0) out.key("StartMilliseconds").integer(trigger.start_ms);
  out.key("BatchSize").integer(trigger.batch_size);
  out.key("MaximumBatchingWindowInSeconds").integer(trigger.window_s);
  out.key("ParallelizationFactor").integer(trigger.parallel);
  out.key("MaximumRetryAttempts").integer(trigger.retries);
  out.key("MaximumRecordAgeInSeconds").integer(trigger.max_age_s);
  out.key("Timeout").integer(trigger.timeout_s);
  out.key("BisectBatchOnFunctionError").boolean(trigger.bisects);
  out.key("ReportBatchItemFailures").boolean(trigger.reports_failures);
  out.key("Filters").begin_array();
  for (const std::string& filter : trigger.filters) out.string(filter);
  out.end_array();
  if (trigger.created_micros != 0) out.key("CreatedMicroseconds").integer(static_cast<int64_t>(trigger.created_micros));
  write_requester(trigger.requester, out);
  out.end_object();
  return text;
}

}  // namespace stator::api
