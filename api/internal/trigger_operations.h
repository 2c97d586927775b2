// The operations on triggers are Stator's own, which its command line calls (cli/streams/). They
// are documents of group 0: who calls the triggers' targets is consumers/trigger_runner.h. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/clocked_request.h"
#include "api/internal/trigger.h"
#include "api/operations/shared/record_operation.h"

namespace stator::api {

struct TriggerRequest : ClockedRequest {
  Trigger trigger;  // DeleteTrigger: its name
  // ListTriggers: the tables whose triggers are shown with their commands and addresses. Nothing: all.
  std::optional<std::vector<std::string>> tables_with_targets;

  const Trigger* defined_trigger() const override {
    return trigger.webhook.empty() && trigger.command.empty() ? nullptr : &trigger;
  }
};

std::vector<std::string> tables_with_triggers(const TableView& tables);

// Empty where there is no such trigger.
std::string table_of_trigger(const TableView& tables, const std::string& name);

extern const RecordOperation kCreateTrigger;
// Replaces all settings of a trigger but its table and its start. It keeps its consumer group, and so its position.
extern const RecordOperation kUpdateTrigger;
extern const RecordOperation kDeleteTrigger;
// All of them: {"Triggers":[...]}.
extern const RecordOperation kListTriggers;

}  // namespace stator::api
