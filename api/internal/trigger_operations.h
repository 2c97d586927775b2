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
  Trigger trigger;  // DeleteTrigger, PauseTrigger and ResumeTrigger: its name
  // ListTriggers: the tables whose triggers are shown with their commands and addresses. Nothing: all.
  std::optional<std::vector<std::string>> tables_with_targets;

  const Trigger* defined_trigger() const override {
    return trigger.webhook.empty() && trigger.command.empty() ? nullptr : &trigger;
  }
};

std::vector<std::string> tables_with_triggers(const TableView& tables);

// Empty where there is no such trigger.
std::string table_of_trigger(const TableView& tables, const std::string& name);

// Refuses a trigger with a snapshot, a header or a pause below log format 14. Nodes of 0.2.0 would run it without them.
Result<void> check_trigger_format(const Effects& effects, uint32_t active_version);

extern const RecordOperation kCreateTrigger;
// Replaces all settings of a trigger but its table and its start. It keeps its consumer group, and so its position.
// A request without Headers keeps those that there are, unless it changes the webhook.
extern const RecordOperation kUpdateTrigger;
extern const RecordOperation kDeleteTrigger;
// Unlike an update, these do not change the trigger's owner.
extern const RecordOperation kPauseTrigger;
extern const RecordOperation kResumeTrigger;
// All of them: {"Triggers":[...]}.
extern const RecordOperation kListTriggers;

}  // namespace stator::api
