// A trigger's members, in one order.
#include "api/internal/trigger.h"

#include "api/internal/shapes.h"
#include "api/operations/shared/requester.h"
#include "api/record_codec.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

constexpr Shape kTriggerName = name_of("TriggerName", {1, 255});
constexpr Shape kUrl = string_of("Url", {1, 2'048});
constexpr Shape kCommand = string_of("Command", {1, 8'192});
// A consumer group's row holds no later time (consumers/group_table.cpp).
constexpr Shape kStart = long_of("StartMilliseconds", {0, 999'999'999'999'999});
constexpr Shape kBatchSize = integer_of("BatchSize", {1, 10'000});
constexpr Shape kWindow = integer_of("MaximumBatchingWindowInSeconds", {0, 300});
constexpr Shape kParallel = integer_of("ParallelizationFactor", {1, 10});
constexpr Shape kTriggerConcurrency = integer_of("MaximumConcurrency", {0, 1'000'000});
constexpr Shape kRetries = integer_of("MaximumRetryAttempts", {-1, 10'000});
constexpr Shape kAge = integer_of("MaximumRecordAgeInSeconds", {-1, 604'800});
constexpr Shape kTimeout = integer_of("Timeout", {1, 900});
constexpr Shape kSwitch = boolean_of("Boolean");
constexpr Shape kPattern = string_of("Pattern", {1, 4'096});
constexpr Shape kFilters = list_of("Filters", kPattern, {0, 10});
// Without bounds, whose errors would quote the value; see trigger_headers.h.
constexpr Shape kHeaderText = string_of("HeaderText");
constexpr Shape kTriggerHeaders = map_of("Headers", kHeaderText, kHeaderText);

constexpr Member kTriggerMembers[] = {
    {"TriggerName", &kTriggerName, kRequired},
    {"TableName", &shapes::kTableName, kRequired},
    {"Webhook", &kUrl},
    {"Command", &kCommand},
    {"OnFailure", &kUrl},
    {"StartMilliseconds", &kStart},
    {"BatchSize", &kBatchSize},
    {"LargeBatchSize", &kBatchSize},
    {"MaximumBatchingWindowInSeconds", &kWindow},
    {"ParallelizationFactor", &kParallel},
    {"MaximumConcurrency", &kTriggerConcurrency},
    {"MaximumRetryAttempts", &kRetries},
    {"MaximumRecordAgeInSeconds", &kAge},
    {"Timeout", &kTimeout},
    {"BisectBatchOnFunctionError", &kSwitch},
    {"ReportBatchItemFailures", &kSwitch},
    {"Filters", &kFilters},
    {"FromSnapshot", &kSwitch},
    {"Headers", &kTriggerHeaders},
};

void trigger_fields(json::Fields& field, Trigger& trigger) {
  field("TriggerName", trigger.name);
  field("TableName", trigger.table);
  field("Webhook", trigger.webhook, json::kOmitEmpty);
  field("Command", trigger.command, json::kOmitEmpty);
  field("OnFailure", trigger.on_failure, json::kOmitEmpty);
  if (field.present("StartMilliseconds", trigger.start_ms >= 0)) field("StartMilliseconds", trigger.start_ms);
  field("BatchSize", trigger.batch_size);
  field("MaximumBatchingWindowInSeconds", trigger.window_s);
  field("ParallelizationFactor", trigger.parallel);
  if (field.present("MaximumConcurrency", trigger.max_concurrency != 0)) field("MaximumConcurrency", trigger.max_concurrency);
  field("MaximumRetryAttempts", trigger.retries);
  field("MaximumRecordAgeInSeconds", trigger.max_age_s);
  field("Timeout", trigger.timeout_s);
  field("BisectBatchOnFunctionError", trigger.bisects);
  field("ReportBatchItemFailures", trigger.reports_failures);
  field("Filters", trigger.filters);
  field.as<int64_t>("CreatedMicroseconds", trigger.created_micros, json::kOmitEmpty);
  field("Region", trigger.region, json::kOmitEmpty);
  field(kRequesterMember, trigger.requester, json::kOmitEmpty);
  field(kAuthorField, trigger.author, json::kOmitEmpty);
  field("Adoption", trigger.adoption, json::kOmitEmpty);
  field("FromSnapshot", trigger.from_snapshot, json::kOmitEmpty);
  field("Paused", trigger.paused, json::kOmitEmpty);
  field("Headers", trigger.headers, json::kOmitEmpty);
  field("HeaderNames", trigger.header_names, json::kOmitEmpty);
  field.as<int64_t>("HeadersMicroseconds", trigger.headers_micros, json::kOmitEmpty);
}

}  // namespace

constinit const Shape kTriggerShape = structure_of("CreateTriggerInput", kTriggerMembers);

Trigger read_trigger(const json::Value& body) {
  Trigger trigger = json::read_fields(body, trigger_fields, json::kCoerce | json::kKeepDefault).value_or(Trigger{});
  // Releases up to 0.2.0 store a BatchSize above 1,000 in this field.
  if (const auto large = json::number_field(body, "LargeBatchSize")) trigger.batch_size = static_cast<int64_t>(*large);
  return trigger;
}

std::string trigger_json(const Trigger& trigger) { return json::encode(trigger, trigger_fields); }

std::string shown_trigger(Trigger trigger) {
  trigger.requester.clear();
  for (const auto& [name, value] : trigger.headers.value_or(TriggerHeaders())) trigger.header_names.push_back(name);
  trigger.headers.reset();
  trigger.headers_micros = 0;
  return trigger_json(trigger);
}

}  // namespace stator::api
