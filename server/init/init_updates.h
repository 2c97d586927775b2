// Brings existing tables and triggers up to their definitions, as far as that deletes nothing. The calls block.
#pragma once

#include <string>
#include <vector>

#include "api/operations/shared/resource_policy.h"
#include "server/init/initializer.h"
#include "server/init/table_steps.h"

namespace stator::server {

// Changes, failures and the remaining differences go to the target's observer. Fails only if a policy cannot be applied.
model::Result<void, std::string> update_existing_table(client::ClusterApi& api, const TableDefinition& table,
                                                       const InitTarget& target);

// The request that gives the table or the stream with this ARN the policy of its definition.
TableStep policy_step(const TableDefinition& table, api::PolicyOwner owner, const std::string& arn);
// The steps for those policies of the definition that the table and its stream do not have. A policy is never removed.
std::vector<TableStep> missing_policy_steps(client::ClusterApi& api, const TableDefinition& table, const TableState& state);

// Returns `planned` with the fields that an update keeps from `stored`.
api::Trigger updated_trigger(api::Trigger planned, const api::Trigger& stored);

// Creates the triggers that are missing, and updates the others.
model::Result<void, std::string> set_up_triggers(client::ClusterApi& api, const std::vector<api::Trigger>& triggers,
                                                 const InitTarget& target);

// For a server with --auth on: fails if the plan has left out a policy (table_policies.h).
model::Result<void, std::string> check_planned_policies(const InitPlan& plan);

// Fails if every server would refuse one of the plan's triggers.
model::Result<void, std::string> check_planned_triggers(const InitPlan& plan);
// Fails if a server that has only the plan's tables, and these --trigger-hosts, would refuse one.
model::Result<void, std::string> check_triggers_for_reset(const InitPlan& plan, const std::vector<std::string>& hosts);

}  // namespace stator::server
