// All nodes of a cluster do this at the same time, so a change may be refused because another node has just made it.
#include "server/init/init_updates.h"

#include <algorithm>
#include <utility>

#include "api/internal/adoption.h"
#include "api/json_fields.h"
#include "api/operations/shared/requester.h"
#include "api/validation.h"
#include "consumers/trigger_list.h"
#include "consumers/trigger_rules.h"
#include "consumers/trigger_start.h"
#include "server/init/table_calls.h"
#include "server/init/table_policies.h"

namespace stator::server {
namespace {

bool is_step_still_needed(client::ClusterApi& api, const TableDefinition& table, const TableStep& step) {
  const auto state = read_table_state(api, table.name);
  return !state || std::ranges::count(compare_table(table, *state).steps, step.result, &TableStep::result) != 0;
}

const TableDefinition* planned_table_of(const InitPlan& plan, const api::Trigger& trigger) {
  const auto found = std::ranges::find(plan.tables, trigger.table, [](const InitTable& one) { return one.definition.name; });
  return found == plan.tables.end() ? nullptr : &found->definition;
}

// The operator's triggers need no adoption. But an update keeps the address for failures, which a stranger may have chosen.
bool is_defined_by_init(const api::Trigger& trigger, const InitTarget& target) {
  return target.is_in_server && trigger.author.empty() && trigger.on_failure.empty();
}

auto trigger_failure(const api::Trigger& trigger, const std::string& why) {
  return model::Failure("the trigger " + trigger.name + ": " + why);
}

bool has_stored_policy(client::ClusterApi& api, const std::string& arn, const std::string& policy, api::PolicyOwner owner) {
  const auto request = TemplateNode::of_members({{"ResourceArn", TemplateNode::of_text(arn)}});
  const auto response = api.call("GetResourcePolicy", request_json(request));
  api::json::Parser parser;
  const auto body = parser.parse(response ? *response : "{}");
  const auto wanted = api::canonical_policy(policy, owner);
  return body && wanted && api::json::text_field(*body, "Policy") == *wanted;
}

model::Result<void, std::string> update_policies(client::ClusterApi& api, const TableDefinition& table, InitObserver& observer) {
  if (policy_of(table, api::PolicyOwner::kTable).empty() && table.stream_policy.empty()) return {};
  const auto failed = [&](const api::ServiceError& error) {
    return model::Failure(table.origin + ": a resource policy of " + table.name + " cannot be applied: " + error.message);
  };
  const auto state = read_table_state(api, table.name);
  if (!state) return failed(state.error());
  for (const TableStep& step : missing_policy_steps(api, table, *state)) {
    if (const auto done = api.call(step.operation, step.request); !done) return failed(done.error());
    observer.changed(table.name, step.result);
  }
  return {};
}

void update_settings(client::ClusterApi& api, const TableDefinition& table, const InitTarget& target) {
  InitObserver& observer = target.observer;
  const auto state = read_table_state(api, table.name);
  if (!state) return observer.failed(table.name, "it cannot be compared with its definition: " + state.error().message);
  const TableDifferences differences = compare_table(table, *state);
  for (const std::string& text : differences.other) observer.warn(table.name, text);
  if (differences.steps.empty()) return;

  const os::Retry retry(client::kStatusPolls, target.stop, target.index_timeout);
  for (const TableStep& step : differences.steps) {
    (void)await_settled_table(api, table.name, retry);  // if the table is still busy, the refusal says so
    if (const auto done = api.call(step.operation, step.request)) {
      observer.changed(table.name, step.result);
      // A new stream must not wait for its policy while indexes are built. The caller reports a failure.
      (void)update_policies(api, table, observer);
    } else if (is_step_still_needed(api, table, step)) {
      observer.failed(table.name, "has not " + step.result + ": " + done.error().message + "; `stator init` tries again");
    }
  }
  if (const auto settled = await_settled_table(api, table.name, retry); settled && !*settled)
    observer.warn(table.name, "an index is still being built; see `stator table describe " + table.name + "`");
}

}  // namespace

model::Result<void, std::string> update_existing_table(client::ClusterApi& api, const TableDefinition& table,
                                                       const InitTarget& target) {
  update_settings(api, table, target);
  return update_policies(api, table, target.observer);
}

TableStep policy_step(const TableDefinition& table, api::PolicyOwner owner, const std::string& arn) {
  // CreateTable asks for no confirmation either, and the user root can always remove a policy.
  const auto request = TemplateNode::of_members({{"ResourceArn", TemplateNode::of_text(arn)},
                                                 {"Policy", TemplateNode::of_text(policy_of(table, owner))},
                                                 {"ConfirmRemoveSelfResourceAccess", boolean_node(true)}});
  return {"PutResourcePolicy", request_json(request), "set " + policy_title(owner)};
}

std::vector<TableStep> missing_policy_steps(client::ClusterApi& api, const TableDefinition& table, const TableState& state) {
  std::vector<TableStep> steps;
  const TableState wanted = state_of_definition(table);
  if (state.keys_of(state.table) != wanted.keys_of(wanted.table)) return steps;  // it may be another project's table
  for (const api::PolicyOwner owner : {api::PolicyOwner::kTable, api::PolicyOwner::kStream}) {
    const bool is_of_table = owner == api::PolicyOwner::kTable;
    if (policy_of(table, owner).empty() || (!is_of_table && state.stream().empty())) continue;
    const std::string& arn = state.table[is_of_table ? "TableArn" : "LatestStreamArn"].text;
    if (!has_stored_policy(api, arn, policy_of(table, owner), owner)) steps.push_back(policy_step(table, owner, arn));
  }
  return steps;
}

api::Trigger updated_trigger(api::Trigger planned, const api::Trigger& stored) {
  planned.created_micros = stored.created_micros;
  planned.start_ms = stored.start_ms;
  planned.region = stored.region;
  planned.author = stored.author;
  planned.adoption = stored.adoption;
  // Templates do not give these two, so the user has chosen them.
  planned.timeout_s = stored.timeout_s;
  planned.on_failure = stored.on_failure;
  // An update does not set these.
  planned.from_snapshot = stored.from_snapshot;
  planned.paused = stored.paused;
  planned.header_names = stored.header_names;
  return planned;
}

model::Result<void, std::string> set_up_triggers(client::ClusterApi& api, const std::vector<api::Trigger>& triggers,
                                                 const InitTarget& target) {
  const auto existing = consumers::list_triggers(api);
  if (!existing) return model::Failure(existing.error().message);
  for (api::Trigger trigger : triggers) {
    const auto stored = std::ranges::find(*existing, trigger.name, &api::Trigger::name);
    const bool is_new = stored == existing->end();
    if (!is_new) trigger = updated_trigger(std::move(trigger), *stored);
    const bool keeps_settings = !is_new && trigger == *stored;
    // An update would adopt the trigger, and with it an address for failures that the template does not vouch for.
    if (!is_new && !stored->adoption.empty() && !stored->on_failure.empty()) {
      target.observer.warn(trigger.table, "the trigger " + trigger.name +
                                              " is left as it is, because it got an address for failures before --auth on. " +
                                              api::trigger_adoption_advice(trigger.name));
      continue;
    }
    if (is_defined_by_init(trigger, target)) trigger.author = api::kInitAuthor;
    if (!is_new && trigger == *stored) {
      if (stored->adoption == api::kAdoptionRequired)
        target.observer.warn(trigger.table, api::trigger_adoption_text(trigger.name, api::Adoption::kRequired));
      continue;
    }
    const auto done = api.call(is_new ? "CreateTrigger" : "UpdateTrigger", api::trigger_json(trigger));
    if (!done && done.error().type == "ResourceInUseException") continue;
    if (!done && keeps_settings) target.observer.warn(trigger.table, "the trigger may need adoption: " + done.error().message);
    if (keeps_settings) continue;
    if (!done) return trigger_failure(trigger, done.error().message);
    if (!is_new && !stored->header_names.empty() && trigger.webhook != stored->webhook) {
      target.observer.warn(
          trigger.table,
          "the trigger " + trigger.name + " has lost its headers with its old URL; give them again with `stator trigger update`");
    }
    if (const auto error = consumers::ignored_limit_error(trigger, *done)) return trigger_failure(trigger, *error);
    if (const auto warning = is_new ? consumers::await_trigger_start(api, *done, target.stop) : std::nullopt)
      target.observer.warn(trigger.table, *warning);
    // Whoever restarts a node does not expect an update.
    if (is_new || !target.is_in_server) {
      target.observer.changed(trigger.table, (is_new ? "created the trigger " : "updated the trigger ") + trigger.name);
    } else {
      target.observer.warn(trigger.table, "changed the trigger " + trigger.name +
                                              " to match the template and --init-function; to keep a `stator trigger update`, "
                                              "make the same change there (in a local cluster, with `stator cluster start "
                                              "--init-function NAME=URL` for all functions) and restart");
    }
  }
  return {};
}

model::Result<void, std::string> check_planned_policies(const InitPlan& plan) {
  for (const InitTable& planned : plan.tables) {
    const TableDefinition& table = planned.definition;
    if (!table.policy_error.empty())
      return model::Failure(table.policy_error + " (with --auth on, the table " + table.name + " needs its resource policy)");
  }
  return {};
}

model::Result<void, std::string> check_planned_triggers(const InitPlan& plan) {
  if (plan.triggers.size() > api::kTriggersMax)
    return model::Failure("--init-function makes more than " + std::to_string(api::kTriggersMax) + " triggers: leave some out");
  for (const api::Trigger& trigger : plan.triggers) {
    api::json::Parser parser;
    const std::string request = api::trigger_json(trigger);
    const auto body = parser.parse(request);
    if (!body) return trigger_failure(trigger, body.error().message);
    if (const auto valid = api::validate(api::kTriggerShape, *body); !valid)
      return trigger_failure(trigger, valid.error().message);
    if (const auto group = consumers::group_of(trigger); !group) return trigger_failure(trigger, group.error());
    const TableDefinition* table = planned_table_of(plan, trigger);
    if (table != nullptr && state_of_definition(*table).stream().empty())
      return trigger_failure(trigger, "its table needs a StreamSpecification in " + table->origin);
  }
  return {};
}

model::Result<void, std::string> check_triggers_for_reset(const InitPlan& plan, const std::vector<std::string>& hosts) {
  for (const api::Trigger& trigger : plan.triggers) {
    if (planned_table_of(plan, trigger) == nullptr)
      return trigger_failure(trigger, "the files of --init do not define its table " + trigger.table);
    const auto group = consumers::group_of(trigger);
    if (!group) return trigger_failure(trigger, group.error());
    if (const auto why = consumers::refusal({.hosts = hosts}, *group)) return trigger_failure(trigger, *why);
  }
  return {};
}

}  // namespace stator::server
