// Scalable targets as JSON.
#include "api/scaling/scalable_target.h"

#include <cstdio>

#include "api/operations/shared/common.h"
#include "api/record_codec.h"
#include "api/validation.h"
#include "model/assert.h"
#include "model/checksum.h"

namespace stator::api {
namespace {

constexpr std::string_view kTableResource = "table/";
constexpr std::string_view kIndexResource = "/index/";

// A stored target is checked like a request: the scheduler computes with whatever it reads.
namespace stored_target {

constexpr Shape kWords = string_of("String");
constexpr Shape kFlag = boolean_of("Boolean");
constexpr Shape kWhole = long_of("Long");
constexpr Shape kUnits = long_of("Units", {.min = 1});
constexpr Shape kFraction = double_of("Double");
constexpr Member kOfPolicy[] = {{"Name", &kWords},        {"Id", &kWords},         {"Target", &kFraction, kRequired},
                                {"OutCooldown", &kWhole}, {"InCooldown", &kWhole}, {"DisablesIn", &kFlag},
                                {"Created", &kWhole}};
constexpr Member kOfAction[] = {{"Name", &kWords}, {"Id", &kWords},  {"Schedule", &kWords}, {"Start", &kWhole}, {"End", &kWhole},
                                {"Min", &kUnits},  {"Max", &kUnits}, {"Created", &kWhole},  {"Ran", &kWhole}};
constexpr Member kOfActivity[] = {{"Id", &kWords},      {"Description", &kWords}, {"Cause", &kWords},
                                  {"Message", &kWords}, {"Failed", &kFlag},       {"Time", &kWhole}};
constexpr Shape kStoredPolicy = structure_of("Policy", kOfPolicy);
constexpr Shape kStoredAction = structure_of("Action", kOfAction);
constexpr Shape kStoredActivity = structure_of("Activity", kOfActivity);
constexpr Shape kStoredActions = list_of("Actions", kStoredAction, {.max = 1 << 20});  // not limited as requests are
constexpr Shape kStoredActivities = list_of("Activities", kStoredActivity);
constexpr Shape kStoredTags = map_of("Tags", kWords, kWords);
constexpr Member kOfTarget[] = {{"Id", &kWords},
                                {"Min", &kUnits, kRequired},
                                {"Max", &kUnits, kRequired},
                                {"Created", &kWhole},
                                {"OutSuspended", &kFlag},
                                {"InSuspended", &kFlag},
                                {"ScheduledSuspended", &kFlag},
                                {"Grown", &kWhole},
                                {"Shrunk", &kWhole},
                                {"Tags", &kStoredTags},
                                {"Policy", &kStoredPolicy},
                                {"Scheduled", &kStoredActions},
                                {"Activities", &kStoredActivities}};
constexpr Shape kDocument = structure_of("ScalableTarget", kOfTarget);

}  // namespace stored_target

void scaling_policy_fields(json::Fields& field, ScalingPolicy& policy) {
  field("Name", policy.name);
  field("Id", policy.id);
  field("Target", policy.target);
  field("OutCooldown", policy.out_cooldown, json::kOmitEmpty);
  field("InCooldown", policy.in_cooldown, json::kOmitEmpty);
  field("DisablesIn", policy.disables_in, json::kOmitEmpty);
  field("Created", policy.created, json::kOmitEmpty);
}

// The zone is stored behind the expression: "cron(0 8 * * ? *) Europe/Lisbon". A node that predates time zones cannot parse that,
// so it keeps the text and leaves the action alone. With a separate member, it would run the action in UTC and drop the member.
void schedule_field(json::Fields& field, ScheduledAction& action) {
  std::string stored = action.zone.empty() ? action.schedule : action.schedule + " " + action.zone;
  field("Schedule", stored);
  if (!field.reading()) return;
  if (const size_t end = stored.find(") "); end != std::string::npos) {
    action.zone = stored.substr(end + 2);
    stored.resize(end + 1);
  }
  action.schedule = stored;
}

void scheduled_action_fields(json::Fields& field, ScheduledAction& action) {
  field("Name", action.name);
  field("Id", action.id);
  schedule_field(field, action);
  field("Start", action.start, json::kOmitEmpty);
  field("End", action.end, json::kOmitEmpty);
  field("Min", action.min, json::kOmitEmpty);
  field("Max", action.max, json::kOmitEmpty);
  field("Created", action.created, json::kOmitEmpty);
  field("Ran", action.ran, json::kOmitEmpty);
}

void scaling_activity_fields(json::Fields& field, ScalingActivity& activity) {
  field("Id", activity.id);
  field("Description", activity.description);
  field("Cause", activity.cause);
  field("Message", activity.message);
  field("Failed", activity.failed);
  field("Time", activity.time, json::kOmitEmpty);
}

void scalable_target_fields(json::Fields& field, ScalableTarget& target) {
  field("Id", target.id);
  field("Min", target.min);
  field("Max", target.max);
  field("Created", target.created, json::kOmitEmpty);
  field("OutSuspended", target.out_suspended, json::kOmitEmpty);
  field("InSuspended", target.in_suspended, json::kOmitEmpty);
  field("ScheduledSuspended", target.scheduled_suspended, json::kOmitEmpty);
  field("Grown", target.grown, json::kOmitEmpty);
  field("Shrunk", target.shrunk, json::kOmitEmpty);
  field("Tags", target.tags, json::kOmitEmpty);
  if (field.present("Policy", target.policy.has_value()))
    field.object("Policy", target.policy ? *target.policy : target.policy.emplace(), scaling_policy_fields);
  field.objects("Scheduled", target.scheduled, scheduled_action_fields, json::kOmitEmpty);
  field.objects("Activities", target.activities, scaling_activity_fields, json::kOmitEmpty);
}

}  // namespace

const model::Throughput* ScaledCapacity::find(const model::Table& of) const {
  if (index.empty()) return &of.throughput;
  const model::GlobalIndex* found = of.find_secondary(index);
  return found == nullptr ? nullptr : &found->throughput;
}

ScaledCapacity ScalableTarget::capacity() const {
  const auto found = scaled_capacity(resource, dimension);
  STATOR_ASSERT(found.has_value(), "a target is stored for a capacity that there is");
  return *found;
}

std::optional<ScaledCapacity> scaled_capacity(std::string_view resource, std::string_view dimension) {
  ScaledCapacity capacity;
  if (!resource.starts_with(kTableResource)) return std::nullopt;
  capacity.table = resource.substr(kTableResource.size());
  const size_t slash = capacity.table.find('/');
  const bool of_index = slash != std::string_view::npos;
  if (of_index) {
    if (!capacity.table.substr(slash).starts_with(kIndexResource)) return std::nullopt;
    capacity.index = capacity.table.substr(slash + kIndexResource.size());
    capacity.table = capacity.table.substr(0, slash);
  }
  if (!table_name_of(capacity.table) || (of_index && !table_name_of(capacity.index))) return std::nullopt;
  capacity.writes = dimension.ends_with("WriteCapacityUnits");
  const std::string whole = std::string("dynamodb:") + (of_index ? "index" : "table") +
                            (capacity.writes ? ":WriteCapacityUnits" : ":ReadCapacityUnits");
  return dimension == whole ? std::optional(capacity) : std::nullopt;
}

std::optional<ScaledCapacity> scaled_capacity(std::string_view document) {
  const size_t at = std::min(document.find(kScalingNameBetween), document.size());
  return scaled_capacity(document.substr(0, at), document.substr(std::min(at + 1, document.size())));
}

model::DocumentId scalable_target_id(std::string_view resource, std::string_view dimension) {
  return {model::DocumentKind::kScalableTarget, std::string(resource) + kScalingNameBetween + std::string(dimension)};
}

std::optional<ScalableTarget> decode_scalable_target(std::string_view name, std::string_view document) {
  json::Parser parser;
  const auto body = parser.parse(document);
  if (!body.ok() || !scaled_capacity(name) || !validate(stored_target::kDocument, *body)) return std::nullopt;
  auto target = json::read_fields(*body, scalable_target_fields, json::kCoerce);
  if (!target || target->max < target->min || (target->policy && target->policy->target < 1)) return std::nullopt;
  const size_t between = name.find(kScalingNameBetween);
  target->resource = name.substr(0, between);
  target->dimension = name.substr(between + 1);
  return target;
}

std::optional<ScalableTarget> find_scalable_target(const TableView& tables, const model::DocumentId& id) {
  const std::string* document = tables.document(id);
  return document == nullptr ? std::nullopt : decode_scalable_target(id.name, *document);
}

model::DocumentChange put_scalable_target(const ScalableTarget& target) {
  return {scalable_target_id(target.resource, target.dimension), json::encode(target, scalable_target_fields)};
}

std::string new_scaling_id(std::string_view of, model::Stamp now) {
  char text[33];
  std::snprintf(text, sizeof text, "%016llx%016llx", static_cast<unsigned long long>(now.micros),
                static_cast<unsigned long long>(model::checksum_of({of, std::to_string(now.micros)})));
  return text;
}

std::string scalable_target_arn(std::string_view region, const ScalableTarget& target) {
  return "arn:aws:application-autoscaling:" + std::string(region) + ":000000000000:scalable-target/" + target.id;
}

}  // namespace stator::api
