// Scalable targets as rules of a definition, and as AutoScalingSettingsDescription.
#include "api/regions/replica_scaling.h"

#include <algorithm>

#include "api/operations/shared/absent_feature.h"
#include "api/operations/shared/table_description.h"
#include "api/regions/replica_description.h"
#include "api/regions/replicated_settings.h"
#include "api/scaling/scaling_request.h"
#include "model/index_kinds.h"
#include "model/region.h"

namespace stator::api {
namespace {

constexpr double kUtilizationMin = 10, kUtilizationMax = 90;  // percent, as PutScalingPolicy has it

// The write capacity and each region's read capacity, of a table and all its indexes.
constexpr size_t kScalingUpdatesMax = (model::kPairedRegionsMax + 2) * (model::kGlobalIndexesMax + 1);

ScalableTarget empty_target(std::string_view table, std::string_view index, bool writes) {
  ScalableTarget target;
  target.resource = "table/" + std::string(table) + (index.empty() ? "" : "/index/") + std::string(index);
  target.dimension =
      std::string(index.empty() ? "dynamodb:table:" : "dynamodb:index:") + (writes ? "Write" : "Read") + "CapacityUnits";
  return target;
}

model::DocumentId target_id_of(std::string_view table, std::string_view index, bool writes) {
  const ScalableTarget target = empty_target(table, index, writes);
  return scalable_target_id(target.resource, target.dimension);
}

// Only bounds and policy travel. Ids, tags, schedules and history are each region's own.
std::string rule_text(const ScalableTarget& target) {
  ScalableTarget rule;
  rule.resource = target.resource;
  rule.dimension = target.dimension;
  rule.id = "-";
  rule.min = target.min;
  rule.max = target.max;
  rule.policy = target.policy;
  if (rule.policy) {
    rule.policy->id = rule.id;
    rule.policy->created = {};
  }
  return *put_scalable_target(rule).value;
}

ScalingRule& rule_named(std::vector<ScalingRule>& rules, const std::string& name) {
  const auto at = std::ranges::find(rules, name, &ScalingRule::name);
  return at != rules.end() ? *at : rules.emplace_back(ScalingRule{name, {}, 0});
}

Result<void> read_scaling_update(const json::Value& owner, std::string_view member, ScalingUpdate update,
                                 std::vector<ScalingUpdate>& updates) {
  const auto settings = json::member(owner, member);
  if (!settings) return {};
  if (updates.size() == kScalingUpdatesMax) return invalid_parameters("There are more auto scaling updates than capacities");
  update.disabled = read_boolean(*settings, "AutoScalingDisabled", false);
  update.min = read_integer(*settings, "MinimumUnits");
  update.max = read_integer(*settings, "MaximumUnits");
  if (auto valid = check_scaling_bounds(update.min, update.max); !valid) return valid;
  if (const auto given = json::member(*settings, "ScalingPolicyUpdate")) {
    const json::Value tracking = *json::member(*given, "TargetTrackingScalingPolicyConfiguration");
    ScalingPolicy& policy = update.policy.emplace();
    policy.name = read_text(*given, "PolicyName").value_or("");
    if (json::member(tracking, "TargetValue")->get(policy.target) != simdjson::SUCCESS) policy.target = 0;
    policy.in_cooldown = read_integer(tracking, "ScaleInCooldown");
    policy.out_cooldown = read_integer(tracking, "ScaleOutCooldown");
    policy.disables_in = read_scaling_boolean(tracking, "DisableScaleIn");
  }
  updates.push_back(std::move(update));
  return {};
}

Result<void> read_scaling_updates(const json::Value& owner, const std::string& region, std::vector<ScalingUpdate>& updates) {
  const bool writes = region.empty();
  ScalingUpdate update;
  update.region = region;
  const char* own = writes ? "ProvisionedWriteCapacityAutoScalingUpdate" : "ReplicaProvisionedReadCapacityAutoScalingUpdate";
  if (auto done = read_scaling_update(owner, own, update, updates); !done) return done;
  const auto indexes = json::member(owner, writes ? "GlobalSecondaryIndexUpdates" : "ReplicaGlobalSecondaryIndexUpdates");
  if (!indexes) return {};
  for (const auto index : json::array_of(*indexes)) {
    update.index = read_text(index, "IndexName").value_or("");
    if (update.index.empty()) return invalid_parameters("IndexName must be specified for each global secondary index update");
    const char* member = writes ? "ProvisionedWriteCapacityAutoScalingUpdate" : "ProvisionedReadCapacityAutoScalingUpdate";
    if (auto done = read_scaling_update(index, member, update, updates); !done) return done;
  }
  return {};
}

Result<void> update_scaling_rule(const ScalingUpdate& update, ScalableTarget target, ScalingRule& rule) {
  ++rule.revision;
  if (update.disabled) {
    if (update.min || update.max || update.policy)
      return invalid_parameters("No other auto scaling setting can be specified when AutoScalingDisabled is true");
    rule.target.clear();
    return {};
  }
  if (auto known = decode_scalable_target(rule.name, rule.target)) target = std::move(*known);
  if (update.min) target.min = static_cast<uint64_t>(*update.min);
  if (update.max) target.max = static_cast<uint64_t>(*update.max);
  if (update.policy) {
    const std::string metric = update.region.empty() ? "DynamoDBWriteCapacityUtilization:" : "DynamoDBReadCapacityUtilization:";
    const std::string name = target.policy ? target.policy->name : metric + target.resource;
    target.policy = update.policy;
    if (target.policy->name.empty()) target.policy->name = name;
  }
  if (target.min == 0 || target.max == 0 || !target.policy)
    return invalid_parameters("MinimumUnits, MaximumUnits and ScalingPolicyUpdate must be specified to enable auto scaling");
  if (target.max < target.min) return invalid_parameters("MaximumUnits cannot be less than MinimumUnits");
  if (target.policy->target < kUtilizationMin || target.policy->target > kUtilizationMax)
    return invalid_parameters("TargetValue must be from 10 to 90: percent of the provisioned capacity");
  if (target.policy->in_cooldown.value_or(0) < 0 || target.policy->out_cooldown.value_or(0) < 0)
    return invalid_parameters("ScaleOutCooldown and ScaleInCooldown must be at least 0: seconds");
  rule.target = rule_text(target);
  return {};
}

void write_scaling_settings(std::string_view member, const std::vector<ScalingRule>& rules, const model::DocumentId& id,
                            json::Writer& out) {
  const auto rule = std::ranges::find(rules, id.name, &ScalingRule::name);
  const auto target = rule == rules.end() ? std::nullopt : decode_scalable_target(rule->name, rule->target);
  out.key(member).begin_object();
  if (target) {
    out.key("MinimumUnits").integer(target->min);
    out.key("MaximumUnits").integer(target->max);
  } else {
    out.key("AutoScalingDisabled").boolean(true);
  }
  out.key("ScalingPolicies").begin_array();
  if (target && target->policy) {
    const ScalingPolicy& policy = *target->policy;
    out.begin_object().key("PolicyName").string(policy.name).key("TargetTrackingScalingPolicyConfiguration").begin_object();
    if (policy.disables_in) out.key("DisableScaleIn").boolean(*policy.disables_in);
    if (policy.in_cooldown) out.key("ScaleInCooldown").integer(*policy.in_cooldown);
    if (policy.out_cooldown) out.key("ScaleOutCooldown").integer(*policy.out_cooldown);
    out.key("TargetValue").number(policy.target).end_object().end_object();
  }
  out.end_array().end_object();
}

Answer scaling_description(const TableView& tables, const model::Table& table, const Definition& definition) {
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("TableAutoScalingDescription").begin_object().key("TableName").string(table.name);
  out.key("TableStatus").string(model::table_status_name(shown_status(tables, table))).key("Replicas").begin_array();
  for (const Replica& replica : definition.members) {
    if (replica.witness) continue;
    out.begin_object()
        .key("RegionName")
        .string(replica.region)
        .key("ReplicaStatus")
        .string(replica_status_name(definition, replica));
    write_scaling_settings("ReplicaProvisionedReadCapacityAutoScalingSettings", replica.read_scaling,
                           target_id_of(table.name, "", false), out);
    write_scaling_settings("ReplicaProvisionedWriteCapacityAutoScalingSettings", definition.write_scaling,
                           target_id_of(table.name, "", true), out);
    out.key("GlobalSecondaryIndexes").begin_array();
    for (const model::GlobalIndex& index : model::secondary_indexes(table)) {
      out.begin_object().key("IndexName").string(index.name).key("IndexStatus").string(model::table_status_name(index.status));
      write_scaling_settings("ProvisionedReadCapacityAutoScalingSettings", replica.read_scaling,
                             target_id_of(table.name, index.name, false), out);
      write_scaling_settings("ProvisionedWriteCapacityAutoScalingSettings", definition.write_scaling,
                             target_id_of(table.name, index.name, true), out);
      out.end_object();
    }
    out.end_array().end_object();
  }
  out.end_array().end_object().end_object();
  return answer;
}

// Application Auto Scaling's own operations may have changed this region's targets since the definition was made.
void capture_own_rules(const TableView& tables, const model::Table& table, std::string_view region, Definition& definition) {
  capture_scaling_rules(tables, table, true, definition.write_scaling);
  capture_scaling_rules(tables, table, false, definition.find(region)->read_scaling);
}

}  // namespace

std::vector<std::string> scaled_owners(const model::Table& table) {
  std::vector<std::string> names{""};
  for (const model::GlobalIndex& index : model::secondary_indexes(table)) names.push_back(index.name);
  return names;
}

model::DocumentId read_target_id(std::string_view table, std::string_view index) { return target_id_of(table, index, false); }

Result<std::shared_ptr<Request>> read_replica_scaling(const json::Value& body) {
  auto request = std::make_shared<ReplicaScalingRequest>();
  if (auto done = read_table_name(body, *request); !done) return Failure(done.error());
  if (auto done = read_scaling_updates(body, "", request->updates); !done) return Failure(done.error());
  if (const auto replicas = json::member(body, "ReplicaUpdates")) {
    for (const auto replica : json::array_of(*replicas)) {
      const std::string region(read_text(replica, "RegionName").value_or(""));
      if (region.empty()) return invalid_parameters("RegionName must not be empty");
      if (auto done = read_scaling_updates(replica, region, request->updates); !done) return Failure(done.error());
    }
  }
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation describe_replica_scaling(const TableView& tables, const Request& request, model::Stamp) {
  const model::Table* table = find_table(tables, request);
  auto definition = table == nullptr ? std::nullopt : definition_of(*table);
  if (!definition) return replicated_table_not_found(no_global_table(request.table_name)).error;
  capture_own_rules(tables, *table, own_region_of(*table), *definition);
  return scaling_description(tables, *table, *definition);
}

Evaluation check_replica_scaling(const TableView& tables, const Request& request, model::Stamp now) {
  const model::Table* table = find_table(tables, request);
  auto definition = table == nullptr ? std::nullopt : definition_of(*table);
  if (!definition) return replicated_table_not_found(no_global_table(request.table_name)).error;
  const auto& asked = static_cast<const ReplicaScalingRequest&>(request);
  const auto applied = apply_replica_scaling(tables, asked, own_region_of(*table), now, *definition);
  return applied ? needs_agreement().error : applied.error();
}

Result<Answer> apply_replica_scaling(const TableView& tables, const ReplicaScalingRequest& request, std::string_view region,
                                     model::Stamp, Definition& definition) {
  const model::Table& table = *tables.find(request.table_name);
  if (request.updates.empty()) return invalid_parameters("At least one auto scaling update must be specified");
  capture_own_rules(tables, table, region, definition);
  for (const ScalingUpdate& update : request.updates) {
    const bool writes = update.region.empty();
    Replica* replica = definition.find(update.region);
    if (!writes && (replica == nullptr || replica->witness)) return not_a_replica(update.region);
    if (!update.index.empty() && table.find_secondary(update.index) == nullptr)
      return resource_not_found("Index " + update.index + " for table " + table.name);
    if (table.billing_mode != model::BillingMode::kProvisioned && !update.disabled)
      return invalid_parameters("Auto scaling cannot be enabled when BillingMode is PAY_PER_REQUEST");
    ScalingRule& rule = rule_named(writes ? definition.write_scaling : replica->read_scaling,
                                   target_id_of(table.name, update.index, writes).name);
    if (auto done = update_scaling_rule(update, empty_target(table.name, update.index, writes), rule); !done)
      return Failure(done.error());
  }
  return scaling_description(tables, table, definition);
}

void capture_scaling_rules(const TableView& tables, const model::Table& table, bool writes, std::vector<ScalingRule>& rules) {
  std::vector<ScalingRule> captured;
  for (const std::string& index : scaled_owners(table)) {
    const model::DocumentId id = target_id_of(table.name, index, writes);
    const auto target = find_scalable_target(tables, id);
    captured.push_back({id.name, target ? rule_text(*target) : "", rule_named(rules, id.name).revision});
  }
  rules = std::move(captured);
}

Result<void> check_writes_are_scaled(const TableView& tables, const model::Table& table) {
  if (table.billing_mode != model::BillingMode::kProvisioned) return {};
  for (const std::string& index : scaled_owners(table)) {
    const auto target = find_scalable_target(tables, target_id_of(table.name, index, true));
    if (target && target->policy) continue;
    return validation_error(std::string(index.empty() ? "Table" : "GSI") +
                            " write capacity should either be Pay-Per-Request or AutoScaled.");
  }
  return {};
}

void follow_scaling_rules(const TableView& tables, const std::vector<ScalingRule>* previous, const std::vector<ScalingRule>& next,
                          model::Stamp now, std::vector<model::DocumentChange>& documents) {
  for (const ScalingRule& rule : next) {
    if (previous != nullptr && std::ranges::count(*previous, rule) != 0) continue;
    const model::DocumentId id{model::DocumentKind::kScalableTarget, rule.name};
    std::erase_if(documents, [&](const model::DocumentChange& change) { return change.id == id; });
    const auto wanted = decode_scalable_target(rule.name, rule.target);
    auto target = find_scalable_target(tables, id);
    if (!wanted) {
      if (target) documents.push_back({id, std::nullopt});
      continue;
    }
    if (!target) {
      target = wanted;
      target->id = new_scaling_id(rule.name, now);
      target->created = now;
      target->policy.reset();
    }
    std::optional<ScalingPolicy> policy = wanted->policy;
    if (policy) {
      policy->id = target->policy ? target->policy->id : new_scaling_id(rule.name + policy->name, now);
      policy->created = target->policy ? target->policy->created : now;
    }
    target->min = wanted->min;
    target->max = wanted->max;
    target->policy = std::move(policy);
    documents.push_back(put_scalable_target(*target));
  }
}

}  // namespace stator::api
