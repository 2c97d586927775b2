// Lists groups, and finds the one that a verb is meant for. What a change does is in consumers/group_table.h.
#include "cli/streams/stream_groups.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <span>

#include "api/imports/problem.h"
#include "api/internal/no_stream_message.h"
#include "api/json.h"
#include "api/json_fields.h"
#include "cli/client/server.h"
#include "cli/options/consumer_flags.h"
#include "cli/server_names.h"
#include "client/pager.h"
#include "consumers/group_metrics.h"
#include "consumers/group_streams.h"
#include "consumers/stream_lookahead.h"
#include "consumers/trigger_list.h"
#include "consumers/trigger_rules.h"
#include "os/wall_clock.h"
#include "server/output/columns.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

// "12 s", "3 min", "5 h"
std::string duration(double seconds) {
  const auto whole = static_cast<uint64_t>(std::max(seconds, 0.0));
  if (whole < 120) return std::to_string(whole) + " s";
  return whole < 7'200 ? std::to_string(whole / 60) + " min" : std::to_string(whole / 3'600) + " h";
}

// What is wrong now, as opposed to the stored error of a delivery. Empty if nothing is.
std::string present_group_error(const consumers::GroupHealth& group) {
  return group.unreadable.empty() && group.misses_writes ? api::no_stream_message(group.table) : group.unreadable;
}

std::string problem_of(const consumers::GroupHealth& group) {
  if (std::string error = present_group_error(group); !error.empty()) return error;
  if (!group.waits_for.empty()) return "waits for " + group.waits_for;
  if (group.problem.empty()) return "-";
  const auto now = std::chrono::duration_cast<std::chrono::seconds>(os::system_clock_now().time_since_epoch());
  return group.problem + " (" + duration(static_cast<double>(now.count()) - static_cast<double>(group.problem_at)) + " ago)";
}

void write_group_members(const consumers::GroupHealth& group, api::json::Writer& out) {
  out.key("group").string(consumers::shown_group(group.group)).key("table").string(group.table);
  out.key("kind").string(consumers::group_kind(group.group));
  out.key("members").integer(group.members);
  out.key("behind").integer(group.behind).key("lag_seconds").number(group.lag_seconds);
  out.key("failures").integer(group.failures);
  out.key("given_up").integer(group.given_up);
  out.key("gaps").integer(group.gaps);
  const std::string error = present_group_error(group);
  out.key("last_error").string(error.empty() ? group.problem : error);
  out.key("last_error_at").integer(group.problem_at).key("waits_for").string(group.waits_for);
  out.key("paused").boolean(group.paused);
  if (!group.snapshot) return;
  out.key("snapshot").begin_object().key("finished").boolean(group.snapshot->finished);
  out.key("delivered").integer(group.snapshot->delivered).key("table_items").integer(group.snapshot->table_items).end_object();
}

// Lines for what the columns do not show.
std::string group_remarks(const consumers::GroupHealth& group) {
  const std::string name = printable(consumers::shown_group(group.group));
  std::string lines;
  if (group.paused) lines += name + " is paused; `stator trigger resume " + name + "` continues it\n";
  if (!group.snapshot || group.snapshot->finished) return lines;
  const uint64_t total = std::max(group.snapshot->table_items, group.snapshot->delivered);
  return lines + name + " reads a snapshot: " + imports::counted(group.snapshot->delivered, "item", "items") + " delivered" +
         (total == 0 ? "" : ", about " + std::to_string(group.snapshot->delivered * 100 / total) + "%") + "\n";
}

// A user who may not list the triggers is not told.
void mark_paused_triggers(ServiceClient& client, std::span<consumers::GroupHealth> groups) {
  const auto is_trigger = [](const consumers::GroupHealth& group) { return consumers::group_kind(group.group) == "trigger"; };
  if (std::ranges::none_of(groups, is_trigger)) return;
  const auto triggers = consumers::list_triggers(client);
  if (!triggers.ok()) return;
  for (consumers::GroupHealth& group : groups) {
    const auto trigger = std::ranges::find(*triggers, group.group, consumers::group_name);
    group.paused = trigger != triggers->end() && trigger->paused;
  }
}

// `stator stream groups delete` lists the groups of a table named "delete", if there are any.
int list_consumer_groups(const StreamCommand& command, ServiceClient& client) {
  auto groups = consumers::read_groups(client, command.lone_verb.empty() ? command.table : command.lone_verb);
  if (groups.ok() && groups->empty() && !command.lone_verb.empty()) {
    if (command.group_verb != GroupVerb::kList)
      return print_message(
          {"stator: give TABLE and GROUP, as in `stator stream groups " + command.lone_verb + " Music search`", 2});
    groups = consumers::read_groups(client, {});
  }
  if (!groups.ok()) return print_error(groups.error().message);
  mark_paused_triggers(client, *groups);
  std::fputs((command.pretty ? groups_text(*groups) : groups_json(*groups)).c_str(), stdout);
  return 0;
}

std::string stored_group(const consumers::GroupRecord& group) { return group.name.substr(group.name.find('/') + 1); }

// Of several triggers that have had the name, the newest.
model::Result<consumers::GroupRecord, std::string> find_group(const StreamCommand& command, ServiceClient& client) {
  auto groups = consumers::list_groups(client, command.table);
  if (!groups.ok()) return model::Failure(groups.error().message);
  const auto is_plain = [](const consumers::GroupRecord& group) { return consumers::group_kind(stored_group(group)) == "group"; };
  std::erase_if(*groups, [&](const consumers::GroupRecord& group) {
    const std::string name = stored_group(group);
    return consumers::shown_group(name) != command.group ||
           (!command.kind.empty() && consumers::group_kind(name) != command.kind);
  });
  if (groups->empty())
    return model::Failure("table " + command.table + " has no group " + command.group +
                          ", or you may not read its stream; `stator stream groups` lists the groups");
  if (groups->size() > 1 && std::ranges::any_of(*groups, is_plain))
    return model::Failure("more than one consumer is named " + command.group + ": choose one with --kind");
  return std::move(groups->back());
}

int describe_group(const StreamCommand& command, ServiceClient& client, const consumers::GroupRecord& group) {
  std::vector<consumers::ShardHealth> shards;
  consumers::GroupHealth health = consumers::measure_group(client, group, &shards);
  mark_paused_triggers(client, {&health, 1});
  std::string json;
  api::json::Writer out(json);
  out.begin_object();
  write_group_members(health, out);
  out.key("start_time").number(group.start.time).key("rewound_at").number(group.rewound_at).key("member_details").begin_array();
  std::vector<std::vector<std::string>> members{{"MEMBER", "STATE"}},
      rows{{"SHARD", "STATE", "BEHIND", "POSITION", "MEMBER", "WAITS FOR"}};
  for (const consumers::GroupMember& member : group.rows.members) {
    const bool current = member.generation == group.rows.generation;
    out.begin_object().key("id").string(member.id).key("current").boolean(current).end_object();
    members.push_back({member.id, current ? "joined" : "has not taken up the rewind yet"});
  }
  out.end_array().key("shards").begin_array();
  for (const consumers::ShardHealth& shard : shards) {
    out.begin_object().key("shard").string(shard.id).key("state").string(shard.state).key("member").string(shard.owner);
    out.key("position").string(shard.position).key("behind").integer(shard.behind);
    out.key("waits_for").string(shard.waits_for).end_object();
    rows.push_back({shard.id, shard.state, std::to_string(shard.behind), shard.position.empty() ? "-" : shard.position,
                    shard.owner.empty() ? "-" : shard.owner, shard.waits_for.empty() ? "-" : shard.waits_for});
  }
  out.end_array().end_object();
  if (!command.pretty) return print_json(json);
  std::fputs((groups_text({health}) + (members.size() > 1 ? "\n" + columns(members) : "") + "\n" + columns(rows)).c_str(),
             stdout);
  return 0;
}

int refuse_kinesis_group() {
  return print_error("this is a Kinesis destination, which keeps its own position; DisableKinesisStreamingDestination ends it");
}

int rewind_group(const StreamCommand& command, ServiceClient& client, const consumers::GroupRecord& group,
                 consumers::GroupTable& rows) {
  if (consumers::group_kind(stored_group(group)) == "kinesis") return refuse_kinesis_group();
  const double local_now = os::system_clock_seconds();
  const double now = local_now - client.measure_clock_lead();
  const auto time = read_start(command.from, now);
  if (!time) return print_error("to: '" + command.from + "' is not trim_horizon, snapshot, latest or a time");
  if (*time > now) return print_error("to: '" + command.from + "' is in the future");
  auto current = rows.read();
  if (!current.ok()) return print_error(current.error().message);
  current->name = group.name;
  const bool to_snapshot = is_snapshot_start(command.from);
  if (to_snapshot) {
    if (!std::ranges::all_of(current->rows.members, &consumers::GroupMember::knows_snapshots))
      return print_error("a member of the group is too old for snapshots: upgrade all nodes and consumers first");
    if (const auto refusal = snapshot_refusal(client, command.table)) return print_error(*refusal);
  } else if (current->rows.awaits_snapshot() && !command.skip_unread) {
    return print_error("the group has not finished its snapshot, so it would skip items: give --to snapshot, or --skip-unread");
  } else if (*time > 0 && !command.skip_unread) {
    consumers::GroupHealth before = consumers::measure_group(client, *current);
    // Without this right, the measurement leaves out replaced streams that the group has not begun.
    if (const auto streams = consumers::table_streams(client, command.table);
        !streams.ok() && streams.error().type == "AccessDeniedException")
      before.unreadable = streams.error().message;
    if (!before.unreadable.empty())
      return print_error("cannot tell whether records would be skipped (--skip-unread allows that): " + before.unreadable);
    // The lag was measured after `local_now`, by the same clock, so this errs on the side of refusing.
    if (before.behind != 0 && local_now - before.lag_seconds < *time)
      return print_error("the group is " + duration(before.lag_seconds) +
                         " behind, so it would skip records that it has not read: give an earlier time, or --skip-unread");
  }
  const auto done = rows.rewind(*current, *time, now, to_snapshot);
  if (!done.ok()) return print_error(done.error().message);
  if (!*done) return print_error("the group has no start any more: it has been deleted, or a member has to repair its rows");
  auto rewound = rows.read();
  if (!rewound.ok()) return print_error("the group has been rewound, but cannot be read: " + rewound.error().message);
  rewound->name = group.name;
  if (command.pretty && to_snapshot)
    std::puts("The snapshot replaces any unread records. It does not remove what the handler has and the table lacks.");
  if (command.pretty) std::puts("The group has been rewound. Running members follow after their current events.\n");
  return describe_group(command, client, *rewound);
}

// The rows of a trigger outlast it if no node ran it when it was deleted.
model::Result<bool, api::ServiceError> has_trigger(ServiceClient& client, const consumers::GroupRecord& group) {
  const auto triggers = consumers::list_triggers(client);
  if (!triggers.ok()) return model::Failure(triggers.error());
  return std::ranges::count(*triggers, stored_group(group), consumers::group_name) != 0;
}

int delete_group(const StreamCommand& command, ServiceClient& client, const consumers::GroupRecord& group,
                 consumers::GroupTable& rows) {
  const std::string_view kind = consumers::group_kind(stored_group(group));
  if (kind == "kinesis") return refuse_kinesis_group();
  if (kind == "trigger") {
    const auto exists = has_trigger(client, group);
    if (!exists.ok()) return print_error(exists.error().message);
    if (*exists)
      return print_error("this is a trigger: delete it with `stator trigger delete " + shell_quoted(command.group) + "`");
  }
  if (const auto done = rows.retire(); !done.ok()) return print_error(done.error().message);
  std::string json;
  api::json::Writer(json).begin_object().key("group").string(command.group).key("table").string(command.table).end_object();
  if (!command.pretty) return print_json(json);
  std::printf("The group %s has been deleted.%s\n", printable(command.group).c_str(),
              group.rows.members.empty() ? "" : " Its members end after their current events.");
  return 0;
}

}  // namespace

std::optional<std::string> snapshot_refusal(client::ClusterApi& client, const std::string& table) {
  const client::DescribedTable description = client::describe_table(client, table);
  if (!description.ok()) return description.error().message;
  if (!description->stream_enabled) return api::no_stream_message(table);
  const auto refusal = [](const api::ServiceError& error) { return "a snapshot cannot be read: " + error.message; };
  client::Pager pager(client, "Scan");
  if (const auto page = pager.next(client::consistent_read_of(table) + R"(,"Limit":1)"); !page.ok()) return refusal(page.error());
  const auto shards = consumers::list_shards_of(client, description->latest_stream);
  if (!shards.ok()) return refusal(shards.error());
  if (shards->empty()) return std::nullopt;
  const auto end = consumers::lease_at_end(client, shards->back());
  return end.ok() ? std::nullopt : std::optional(refusal(end.error()));
}

std::string groups_text(const std::vector<consumers::GroupHealth>& groups) {
  std::vector<std::vector<std::string>> rows = {
      {"GROUP", "TABLE", "MEMBERS", "BEHIND", "LAG", "FAILURES", "GIVEN UP", "GAPS", "KIND", "LAST ERROR"}};
  std::string remarks;
  for (const consumers::GroupHealth& group : groups) {
    remarks += group_remarks(group);
    rows.push_back({consumers::shown_group(group.group), group.table, std::to_string(group.members),
                    std::to_string(group.behind) + (group.more ? "+" : ""), duration(group.lag_seconds),
                    std::to_string(group.failures), std::to_string(group.given_up), std::to_string(group.gaps),
                    std::string(consumers::group_kind(group.group)), problem_of(group)});
  }
  return columns(rows) + (remarks.empty() ? "" : "\n" + remarks);
}

std::string groups_json(const std::vector<consumers::GroupHealth>& groups) {
  std::string text;
  api::json::Writer out(text);
  out.begin_array();
  for (const consumers::GroupHealth& group : groups) {
    out.begin_object();
    write_group_members(group, out);
    out.end_object();
  }
  out.end_array();
  return printable_json(text) + "\n";
}

int run_groups(const StreamCommand& command, const Server& server) {
  ServiceClient client(server);
  if (command.group_verb == GroupVerb::kList || !command.lone_verb.empty()) return list_consumer_groups(command, client);
  const auto group = find_group(command, client);
  if (!group.ok()) return print_error(group.error());
  if (command.group_verb == GroupVerb::kDescribe) return describe_group(command, client, *group);
  consumers::GroupTable rows(std::make_unique<ServiceClient>(server), group->name);
  if (command.group_verb == GroupVerb::kRewind) return rewind_group(command, client, *group, rows);
  return delete_group(command, client, *group, rows);
}

}  // namespace stator::cli
