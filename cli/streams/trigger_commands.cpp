// Calls of Stator's own operations (api/internal/trigger_operations.h).
#include "cli/streams/trigger_commands.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <thread>
#include <utility>

#include "api/imports/problem.h"
#include "api/internal/adoption.h"
#include "api/json_fields.h"
#include "cli/client/server.h"
#include "cli/cluster/remote/server_search.h"
#include "cli/server_names.h"
#include "cli/streams/stream_groups.h"
#include "consumers/trigger_list.h"
#include "consumers/trigger_rules.h"
#include "consumers/trigger_start.h"
#include "model/text.h"
#include "server/output/columns.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

int report_failure(const std::string& why) { return print_error(why); }

void print(const std::vector<api::Trigger>& triggers, bool json) {
  std::string text = "[";
  std::vector<std::vector<std::string>> rows = {{"TRIGGER", "TABLE", "CALLS"}};
  for (const api::Trigger& one : triggers) {
    text.append(text.size() == 1 ? "" : ",").append(api::trigger_json(one));
    std::string calls = one.webhook.empty() ? one.command : one.webhook;
    if (!one.header_names.empty()) calls += " (with " + model::joined(one.header_names, ", ") + ")";
    rows.push_back({one.name, one.table, calls + (one.paused ? " (paused)" : "")});
  }
  std::fputs((json ? printable_json(text) + "]\n" : columns(rows)).c_str(), stdout);
}

// REQUIRES: ListTriggers has asked for its adoption.
std::string adoption_text(const api::Trigger& trigger) {
  const auto adoption = trigger.adoption == api::kAdoptionRequired ? api::Adoption::kRequired : api::Adoption::kAdvised;
  return api::trigger_adoption_text(trigger.name, adoption);
}

// The list of groups also leaves out those that the user may not read.
std::string why_unlisted(const Server& server, const api::Trigger& trigger) {
  consumers::GroupTable rows(std::make_unique<ServiceClient>(server), trigger.table + "/" + consumers::group_name(trigger));
  const auto group = rows.read();
  if (!group.ok() && group.error().type == "AccessDeniedException") return group.error().message;
  return "no node has started it; the nodes' logs say why";
}

int show_status(const Server& server, ServiceClient& client, const TriggerCommand& command, std::vector<api::Trigger> triggers) {
  const std::string& name = command.trigger.name;
  if (!name.empty()) std::erase_if(triggers, [&](const api::Trigger& one) { return one.name != name; });
  if (!name.empty() && triggers.empty()) return report_failure("there is no trigger " + name);
  const auto groups = consumers::read_groups(client, {});
  if (!groups.ok()) return report_failure(groups.error().message);
  std::vector<consumers::GroupHealth> shown;
  for (const api::Trigger& one : triggers) {
    const auto group = std::ranges::find(*groups, consumers::group_name(one), &consumers::GroupHealth::group);
    consumers::GroupHealth& health = shown.emplace_back();
    if (group != groups->end()) {
      health = *group;
    } else {
      health.table = one.table;
      health.group = consumers::group_name(one);
      health.unreadable = why_unlisted(server, one);
      if (one.from_snapshot) health.snapshot.emplace();
    }
    health.paused = one.paused;
    if (!one.header_names.empty() && health.members == 0 && !one.paused && health.problem.empty())
      health.problem = "no node runs it; `stator master-key status` shows whether the key of its headers is missing";
    if (one.adoption == api::kAdoptionRequired) health.unreadable = adoption_text(one);
    if (one.adoption == api::kAdoptionAdvised) print_error("warning: " + adoption_text(one));
    // An earlier version may have accepted what this one refuses.
    if (const auto valid = consumers::group_of(one); !valid.ok())
      health.unreadable = valid.error() + "; correct it with `stator trigger update`";
  }
  std::fputs((command.json ? groups_json(shown) : groups_text(shown)).c_str(), stdout);
  return 0;
}

// Returns nothing if the rows cannot be read.
std::optional<consumers::GroupRecord> rows_of_trigger(ServiceClient& client, const api::Trigger& trigger) {
  const auto groups = consumers::list_groups(client, trigger.table);
  if (!groups.ok()) return std::nullopt;
  consumers::GroupRecord unstarted;
  unstarted.name = trigger.table + "/" + consumers::group_name(trigger);
  unstarted.start.time = consumers::start_seconds(trigger);
  const auto group = std::ranges::find(*groups, unstarted.name, &consumers::GroupRecord::name);
  return group == groups->end() ? unstarted : *group;
}

// Whether the server's response lacks a snapshot or headers that were asked for. A server of 0.2.0 ignores those fields.
bool ignores_new_settings(const api::Trigger& asked, const std::string& response) {
  const auto stored = consumers::read_stored_trigger(response);
  if (!stored.ok()) return false;
  return asked.from_snapshot != stored->from_snapshot || (asked.headers && asked.headers->size() != stored->header_names.size());
}

constexpr char kTooOldForSettings[] = "the server is too old for snapshots, headers and pauses of triggers: upgrade it";

std::string trigger_name_json(const std::string& name) {
  std::string json;
  api::json::Writer(json).begin_object().key("TriggerName").string(name).end_object();
  return json;
}

// A member gives its shards up after its last call. The call of a member that is gone ends with its timeout.
bool may_be_calling(const consumers::GroupRows& rows, std::chrono::seconds since_pause) {
  const auto is_in_use = [&](const consumers::ShardLease& lease) {
    if (lease.over() || lease.owner.empty()) return false;
    return rows.has_member(lease.owner) || std::cmp_less(since_pause.count(), lease.busy_seconds);
  };
  return std::ranges::any_of(rows.leases, is_in_use) || std::ranges::any_of(rows.outdated_leases, is_in_use);
}

// Users empty the handler's copy after a pause, and a late event would put items back. Returns why one may still come.
std::optional<std::string> await_last_calls(const Server& server, ServiceClient& client, const std::string& name) {
  constexpr std::chrono::milliseconds kPollInterval{200};
  constexpr std::chrono::seconds kSilentWait{3};
  constexpr std::chrono::seconds kTimeToLeave{30};
  const auto paused_at = std::chrono::steady_clock::now();
  const auto triggers = consumers::list_triggers(client);
  if (!triggers.ok()) return triggers.error().message;
  const auto trigger = std::ranges::find(*triggers, name, &api::Trigger::name);
  if (trigger == triggers->end()) return "the trigger is not listed";
  consumers::GroupTable table(std::make_unique<ServiceClient>(server), trigger->table + "/" + consumers::group_name(*trigger));
  for (bool announced = false;; std::this_thread::sleep_for(kPollInterval)) {
    const auto waited = std::chrono::floor<std::chrono::seconds>(std::chrono::steady_clock::now() - paused_at);
    const auto group = table.read();
    if (!group.ok() && group.error().type != "ResourceNotFoundException") return group.error().message;
    if (!group.ok() || !may_be_calling(group->rows, waited)) return std::nullopt;
    if (waited > std::chrono::seconds(trigger->timeout_s) + kTimeToLeave) return "a node has not stopped the trigger";
    if (waited >= kSilentWait && !std::exchange(announced, true)) print_error("waiting for the trigger's last calls to end");
  }
}

int pause_or_resume(const Server& server, ServiceClient& client, const TriggerCommand& command) {
  const bool pauses = command.verb == TriggerVerb::kPause;
  const std::string request = trigger_name_json(command.trigger.name);
  const auto done = client.call(pauses ? "PauseTrigger" : "ResumeTrigger", request);
  if (!done.ok())
    return report_failure(done.error().type == "UnknownOperationException" ? kTooOldForSettings : done.error().message);
  if (const auto doubt = pauses ? await_last_calls(server, client, command.trigger.name) : std::nullopt)
    print_error("warning: a call may still be under way: " + *doubt);
  if (command.json) return print_json(request);
  std::printf("trigger %s %s\n", command.trigger.name.c_str(),
              pauses ? "paused; its records wait as long as the stream keeps them" : "resumed; it continues at its position");
  return 0;
}

// An update makes the caller the owner, so an adoption is one that changes nothing else.
int update_named_trigger(ServiceClient& client, const TriggerCommand& command, std::vector<api::Trigger> triggers) {
  const std::string& name = command.trigger.name;
  const auto trigger = std::ranges::find(triggers, name, &api::Trigger::name);
  if (trigger == triggers.end()) return report_failure("there is no trigger " + name + "; `stator trigger list` shows them");
  const bool adopts = command.verb == TriggerVerb::kAdopt;
  // Without authentication, the update would take its author away.
  if (adopts && trigger->adoption.empty()) {
    if (command.json) return print_json(api::trigger_json(*trigger));
    std::printf("trigger %s needs no adoption\n", name.c_str());
    return 0;
  }
  const std::string webhook = trigger->webhook;
  for (const auto& change : command.changes) change(*trigger);
  if (trigger->webhook != webhook && !trigger->header_names.empty() && !trigger->headers)
    return report_failure("the trigger's headers are not sent to another recipient: give --header again, or --no-header");
  const auto updated = client.call("UpdateTrigger", api::trigger_json(*trigger));
  if (!updated.ok() && updated.error().type == "UnknownOperationException")
    return report_failure("the server does not know this command: it has to be Stator 0.2.0 or later");
  if (!updated.ok()) return report_failure(updated.error().message);
  if (const auto error = consumers::ignored_limit_error(*trigger, *updated)) return report_failure(*error);
  if (ignores_new_settings(*trigger, *updated)) return report_failure(kTooOldForSettings);
  if (command.json) return print_json(*updated);
  std::printf("trigger %s %s; it continues at its position\n", name.c_str(), adopts ? "adopted" : "updated");
  return 0;
}

// Returns nothing if the backlog cannot be measured, for example by a user who may only delete the trigger.
std::optional<consumers::GroupHealth> measure_trigger(ServiceClient& client, const std::string& name) {
  const auto triggers = consumers::list_triggers(client);
  if (!triggers.ok()) return std::nullopt;
  const auto trigger = std::ranges::find(*triggers, name, &api::Trigger::name);
  if (trigger == triggers->end()) return std::nullopt;
  const auto group = rows_of_trigger(client, *trigger);
  if (!group) return std::nullopt;
  const consumers::GroupHealth health = consumers::measure_group(client, *group);
  return health.unreadable.empty() ? std::optional(health) : std::nullopt;
}

int delete_named_trigger(ServiceClient& client, const TriggerCommand& command) {
  const std::string& name = command.trigger.name;
  const auto backlog = measure_trigger(client, name);
  std::string json;
  api::json::Writer out(json);
  out.begin_object().key("TriggerName").string(name);
  if (const auto gone = client.call("DeleteTrigger", json + "}"); !gone.ok()) return report_failure(gone.error().message);
  if (backlog) out.key("UnreadRecords").integer(backlog->behind);
  out.end_object();
  if (command.json) return print_json(json);
  std::string unread = "its unread records could not be counted";
  if (backlog)
    unread = (backlog->more ? "at least " : "") + imports::counted(backlog->behind, "record was", "records were") + " unread";
  std::printf("trigger %s deleted; %s\n", name.c_str(), unread.c_str());
  if (backlog && backlog->behind != 0) {
    std::printf("A new trigger receives them with --from %s. To change a trigger, use `stator trigger update`.\n",
                backlog->snapshot && !backlog->snapshot->finished ? "snapshot" : "trim_horizon");
  }
  return 0;
}

}  // namespace

int run(const TriggerCommand& command) {
  const auto server = find_server(command.service);
  if (!server) return print_message(server.error());
  ServiceClient client(*server);
  const std::string& name = command.trigger.name;
  if (command.verb == TriggerVerb::kCreate) {
    const auto made = client.call("CreateTrigger", api::trigger_json(command.trigger));
    if (!made.ok()) return report_failure(made.error().message);
    if (const auto error = consumers::ignored_limit_error(command.trigger, *made)) return report_failure(*error);
    if (ignores_new_settings(command.trigger, *made)) {
      const bool deleted = client.call("DeleteTrigger", trigger_name_json(name)).ok();
      return report_failure(std::string(kTooOldForSettings) + (deleted ? "" : ", and delete the trigger that it has created"));
    }
    if (const auto warning = consumers::await_trigger_start(client, *made)) print_error("warning: " + *warning);
    if (command.json) return print_json(api::shown_trigger(command.trigger));
    std::printf("trigger %s created; check it with `stator trigger status %s`\n", name.c_str(), name.c_str());
    return 0;
  }
  if (command.verb == TriggerVerb::kDelete) return delete_named_trigger(client, command);
  if (command.verb == TriggerVerb::kPause || command.verb == TriggerVerb::kResume)
    return pause_or_resume(*server, client, command);
  auto triggers = consumers::list_triggers(client);
  if (!triggers.ok()) return report_failure(triggers.error().message);
  if (command.verb == TriggerVerb::kUpdate || command.verb == TriggerVerb::kAdopt)
    return update_named_trigger(client, command, std::move(*triggers));
  if (command.verb == TriggerVerb::kStatus) return show_status(*server, client, command, std::move(*triggers));
  print(*triggers, command.json);
  return 0;
}

}  // namespace stator::cli
