// Brings existing tables and triggers up to their definitions, as far as that deletes nothing. The calls block.
#pragma once

#include <string>
#include <vector>

#include "server/init/initializer.h"

namespace stator::server {

// Changes, failures and the remaining differences go to the target's observer.
void update_existing_table(consumers::ClusterApi& api, const TableDefinition& table, const InitTarget& target);

// Creates the triggers that are missing, and updates the others.
model::Result<void, std::string> set_up_triggers(consumers::ClusterApi& api, const std::vector<api::Trigger>& triggers,
                                                 const InitTarget& target);

}  // namespace stator::server
