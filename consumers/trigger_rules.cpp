// Hosts and names.
#include "consumers/trigger_rules.h"

#include <arpa/inet.h>

#include <algorithm>

#include "api/json_fields.h"
#include "api/validation.h"
#include "consumers/event_pattern.h"
#include "consumers/kinesis_group.h"
#include "model/outside_text.h"
#include "model/text.h"

namespace stator::consumers {
namespace {

constexpr std::string_view kTriggerPrefix = "trigger/";

// Only numbers and the one name that is the loopback's everywhere: another name may lead there today, and elsewhere tomorrow.
bool is_loopback(const std::string& host) {
  in_addr four{};
  in6_addr six{};
  if (inet_pton(AF_INET, host.c_str(), &four) == 1) return (ntohl(four.s_addr) >> 24) == 127;
  if (inet_pton(AF_INET6, host.c_str(), &six) == 1) return IN6_IS_ADDR_LOOPBACK(&six);
  return model::equals_ignoring_case(host, "localhost");
}

bool is_allowed(const TriggerRules& rules, const net::HttpEndpoint& to) {
  const std::string host = to.host.find(':') == std::string::npos ? to.host : "[" + to.host + "]";
  return std::ranges::any_of(rules.hosts, [&](const std::string& one) {
    if (one == "loopback") return is_loopback(to.host);  // no host of that name
    return one == "*" || model::equals_ignoring_case(one, to.host) || model::equals_ignoring_case(one, host) ||
           model::equals_ignoring_case(one, host + ":" + std::to_string(to.port));
  });
}

}  // namespace

model::Result<api::Trigger, std::string> read_stored_trigger(std::string_view document) {
  api::json::Parser parser;
  const auto body = parser.parse(document);
  if (!body.ok()) return model::Failure(std::string("it is not a JSON object"));
  const std::string name = api::json::text_field(*body, "TriggerName").value_or("(no name)");
  if (const auto valid = api::validate(api::kTriggerShape, *body); !valid.ok())
    return model::Failure(name + ": " + model::confidential(valid.error().message));
  if (!api::json::number_field(*body, "CreatedMicroseconds")) return model::Failure(name + ": it has no time of creation");
  return api::read_trigger(*body);
}

std::string group_name(const api::Trigger& trigger) {
  return std::string(kTriggerPrefix) + trigger.name + "/" + std::to_string(trigger.created_micros);
}

double start_seconds(const api::Trigger& trigger) {
  // A trigger that starts at its creation must not get the earlier writes of that millisecond.
  const bool at_creation = static_cast<uint64_t>(trigger.start_ms) == trigger.created_micros / 1'000;
  return at_creation ? static_cast<double>(trigger.created_micros) / 1e6 : static_cast<double>(trigger.start_ms) / 1e3;
}

std::string shown_group(const std::string& group) {
  const size_t end = group.rfind('/');
  if (is_kinesis_group(group)) return group.substr(0, end);
  if (!group.starts_with(kTriggerPrefix) || end < kTriggerPrefix.size()) return group;
  return group.substr(kTriggerPrefix.size(), end - kTriggerPrefix.size());
}

model::Result<GroupOptions, std::string> group_of(const api::Trigger& trigger) {
  GroupOptions group;
  group.table = trigger.table;
  group.group = group_name(trigger);
  group.shown = trigger.name;
  group.created_micros = trigger.created_micros;
  group.from_snapshot = trigger.from_snapshot;
  ConsumerOptions& options = group.consumer;
  options.recipient.command = trigger.command;
  options.recipient.timeout = std::chrono::seconds(trigger.timeout_s);
  if (trigger.command.empty()) {
    auto webhook = parse_webhook(trigger.webhook);
    if (!webhook) return model::Failure("Webhook: " + webhook.error());
    options.recipient.webhook = std::move(*webhook);
  }
  if (!trigger.on_failure.empty()) {
    auto webhook = parse_webhook(trigger.on_failure);
    if (!webhook) return model::Failure("OnFailure: " + webhook.error());
    options.failures_webhook = std::move(*webhook);
  }
  for (const std::string& text : trigger.filters) {
    if (const auto filter = EventPattern::parse(text); !filter.ok()) return model::Failure("Filters: " + filter.error());
  }
  options.filters = trigger.filters;
  options.batch_size = static_cast<size_t>(trigger.batch_size);
  options.window = std::chrono::seconds(trigger.window_s);
  options.parallel = static_cast<size_t>(trigger.parallel);
  options.max_concurrency = static_cast<size_t>(trigger.max_concurrency);
  options.retries = trigger.retries;
  options.max_age = std::chrono::seconds(trigger.max_age_s);
  options.bisects = trigger.bisects;
  options.reports_failures = trigger.reports_failures;
  return group;
}

std::optional<std::string> refusal(const TriggerRules& rules, const GroupOptions& group) {
  const ConsumerOptions& options = group.consumer;
  if (!options.recipient.command.empty() && !rules.commands)
    return "This node runs no commands for triggers: start it with --trigger-exec on, or use a webhook";
  for (const net::HttpEndpoint* to : {&options.recipient.webhook, &options.failures_webhook}) {
    if (!to->host.empty() && !is_allowed(rules, *to))
      return std::string("This node's triggers may not call the host of the ") +  // its name can be a secret
             (to == &options.failures_webhook ? "destination of failures" : "webhook") + ": allow it with --trigger-hosts";
  }
  return std::nullopt;
}

}  // namespace stator::consumers
