// What an operator allows triggers to do on a node, and triggers as consumer groups. Plain values; pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/internal/trigger.h"
#include "consumers/options.h"

namespace stator::consumers {

struct TriggerRules {
  bool commands = false;
  // Hosts that webhooks may have: "hooks.example.com", "10.0.0.7:9000"; "loopback": this machine's own; "*": all.
  std::vector<std::string> hosts = {"loopback"};
  std::optional<std::vector<std::string>> environment = std::nullopt;  // of commands (Recipient::environment)
  HttpPost post = nullptr;                                             // for webhooks (Recipient::post)
};

// Checks a document of group 0 as a request is checked. The error names the trigger, if it has a name.
model::Result<api::Trigger, std::string> read_stored_trigger(std::string_view document);
// The trigger as the group that it is. The error is one line that says what is wrong with it.
model::Result<GroupOptions, std::string> group_of(const api::Trigger& trigger);
// Of the group's rows. A name may come again, for another trigger.
std::string group_name(const api::Trigger& trigger);
// Where its group begins, as GroupStart::time.
double start_seconds(const api::Trigger& trigger);
// As people know it: a trigger's name, "kinesis/STREAM" of a Kinesis destination, or the group's own.
std::string shown_group(const std::string& group);
// Why it may not run here; nothing: it may.
std::optional<std::string> refusal(const TriggerRules& rules, const GroupOptions& group);

}  // namespace stator::consumers
