// The options of `stator stream`.
#include "cli/options/stream_options.h"

#include <CLI/CLI.hpp>
#include <optional>

#include "cli/options/consumer_flags.h"
#include "cli/options/output_file.h"
#include "cli/options/parse_options.h"

namespace stator::cli {

model::Result<StreamCommand, Message> read_stream_command(const std::vector<std::string>& arguments, std::string_view program) {
  CLI::App app{"Print or consume a table's changes"};
  app.name(std::string(program) + " stream");
  app.require_subcommand(1);
  app.footer("Examples:\n  stator stream tail Music\n  stator stream groups");
  StreamCommand command;

  std::string tail_output = "json";
  CLI::App* tail = app.add_subcommand("tail", "Print the records of a table's stream as they arrive");
  tail->add_option("table", command.table, "The table")->required();
  tail->add_option("--from", command.from, "latest, trim_horizon, a time (2026-12-24T06:00:00Z, 5m) or an event ID [latest]")
      ->type_name("POSITION");
  tail->add_option("-o,--output", tail_output, "Output format; pretty is the same as text [json]")
      ->take_last()
      ->check(CLI::IsMember({"json", "text", "pretty"}));
  tail->footer("Examples:\n  stator stream tail Music --from trim_horizon -o text");

  ConsumerTexts texts;
  CLI::App* consume = app.add_subcommand("consume", "Deliver records to a command or a webhook, as a member of a consumer group");
  consume->add_option("table", command.table, "The table")->required();
  consume->add_option("--group", command.group, "The consumer group; each record goes to one of its members")->required();
  consume->add_option("--from", command.from, "Where a new group starts: latest, trim_horizon, snapshot or a time [latest]")
      ->type_name("POSITION");
  add_consumer_flags(*consume, command.consumer, texts);
  consume->add_option("--failures", command.consumer.failures_file,
                      "Append dropped events to this file, one JSON object per line");
  consume->footer("Examples:\n  stator stream consume Music --group search --exec 'python3 index.py'");

  bool groups_json = false;
  CLI::App* groups = app.add_subcommand("groups", "List, describe, rewind or delete consumer groups");
  groups->add_option("table", command.table, "Without a command: list the groups of this table [all]");
  groups->require_subcommand(0, 1);
  groups->footer("Examples:\n  stator stream groups Music -o json\n  stator stream groups delete Music search");
  const auto add_group_verb = [&](const std::string& name, GroupVerb which, const char* help, const char* example) {
    CLI::App* verb = groups->add_subcommand(name, help)->callback([&command, which] { command.group_verb = which; });
    verb->add_option("table", command.table, which == GroupVerb::kList ? "The table [all]" : "The table");
    if (which != GroupVerb::kList) {
      verb->add_option("group", command.group, "The group or trigger");
      verb->add_option("--kind", command.kind, "Which one is meant, if several have that name")
          ->check(CLI::IsMember({"group", "trigger", "kinesis"}));
    }
    add_output_option(*verb, groups_json);
    add_service_options(*verb, command.service);
    return verb->footer("Examples:\n  stator stream groups " + name + " " + example);
  };
  add_group_verb("list", GroupVerb::kList, "Show the lag and the last error of each group", "Music");
  add_group_verb("describe", GroupVerb::kDescribe, "Show a group's members and its position in each shard", "Music search");
  CLI::App* rewind = add_group_verb("rewind", GroupVerb::kRewind, "Have a group or trigger read again, from a time or a snapshot",
                                    "Music search --to 2026-12-24T06:00:00Z");
  rewind->add_option("--to", command.from, "trim_horizon, snapshot, a time (2026-12-24T06:00:00Z, 5m) or latest")
      ->type_name("POSITION");
  rewind->add_flag("--skip-unread", command.skip_unread, "Allow a time that is later than records which the group has not read");
  add_group_verb("delete", GroupVerb::kDelete, "Delete a group and its positions; its members end", "Music search");
  add_output_option(*groups, groups_json);

  for (CLI::App* verb : {tail, consume, groups}) add_service_options(*verb, command.service);
  consume->add_option("--streams-url", command.service.streams_endpoint, "Endpoint of DynamoDB Streams [that of the server]")
      ->group(kServerOptionsHeading);
  if (auto stopped = parse_options(app, arguments)) return model::Failure(std::move(*stopped));
  command.pretty = groups->parsed() ? !groups_json : tail_output != "json";
  if (groups->parsed()) command.verb = StreamVerb::kGroups;
  for (const CLI::App* verb : groups->get_subcommands()) {
    const std::string& name = verb->get_name();
    if (groups->count("table") != 0) return usage_error("give the table after `" + name + "`");
    if (command.table.empty()) {
      command.lone_verb = name;
    } else if (command.group_verb != GroupVerb::kList && command.group.empty()) {
      return usage_error("GROUP is required, as in `stator stream groups " + name + " TABLE GROUP`");
    } else if (verb == rewind && rewind->count("--to") == 0) {
      return usage_error("--to is required: trim_horizon, snapshot, or a time as in 2026-12-24T06:00:00Z");
    }
  }
  if (command.from.empty()) return usage_error("the position is empty: give latest, trim_horizon or a time");
  if (consume->parsed()) {
    command.from_given = consume->count("--from") != 0;
    command.verb = StreamVerb::kConsume;
    if (command.group.empty() || command.group.size() > 255) return usage_error("group: the name must have 1 to 255 bytes");
    if (auto error = finish_consumer(command.consumer, texts)) return usage_error(*error);
    if (const auto named = check_output_name(command.consumer.failures_file, OutputFormat::kJson); !named)
      return usage_error("--failures " + named.error());
  }
  return command;
}

}  // namespace stator::cli
