// Brings existing tables and triggers up to their definitions, as far as that deletes nothing. The calls block.
#pragma once

#include <string>
#include <vector>

#include "server/init/initializer.h"

namespace stator::server {

// Changes, failures and the remaining differences go to the target's observer.
void update_existing_table(client::ClusterApi& api, const TableDefinition& table, const InitTarget& target);

// Returns `planned` with the fields that an update keeps from `stored`.
api::Trigger updated_trigger(api::Trigger planned, const api::Trigger& stored);

// Creates the triggers that are missing, and updates the others.
model::Result<void, std::string> set_up_triggers(client::ClusterApi& api, const std::vector<api::Trigger>& triggers,
                                                 const InitTarget& target);

// Fails if every server would refuse one of the plan's triggers.
model::Result<void, std::string> check_planned_triggers(const InitPlan& plan);
// Fails if a server that has only the plan's tables, and these --trigger-hosts, would refuse one.
model::Result<void, std::string> check_triggers_for_reset(const InitPlan& plan, const std::vector<std::string>& hosts);

}  // namespace stator::server
