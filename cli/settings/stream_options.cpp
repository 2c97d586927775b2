// The options of `stator stream`.
#include "cli/settings/stream_options.h"

#include <CLI/CLI.hpp>
#include <optional>

#include "cli/settings/consumer_flags.h"
#include "cli/settings/parse_options.h"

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
  tail->add_option("--from", command.from,
                   "latest, trim_horizon, a time (seconds, or 2026-12-24T06:00:00Z) or an event ID [latest]")
      ->type_name("POSITION");
  tail->add_option("-o,--output", tail_output, "Output format; pretty is the same as text [json]")
      ->take_last()
      ->check(CLI::IsMember({"json", "text", "pretty"}));
  tail->footer("Examples:\n  stator stream tail Music --from trim_horizon -o text");

  ConsumerTexts texts;
  CLI::App* consume = app.add_subcommand("consume", "Deliver records to a command or a webhook, as a member of a consumer group");
  consume->add_option("table", command.table, "The table")->required();
  consume->add_option("--group", command.group, "The consumer group; each record goes to one of its members")->required();
  consume->add_option("--from", command.from, "Where a new group starts: latest, trim_horizon or a time [latest]")
      ->type_name("POSITION");
  add_consumer_flags(*consume, command.consumer, texts);
  consume->add_option("--failures", command.consumer.failures_file,
                      "Append dropped events to this file, one JSON object per line");
  consume->footer("Examples:\n  stator stream consume Music --group search --exec 'python3 index.py'");

  bool groups_json = false;
  CLI::App* groups = app.add_subcommand("groups", "Show the lag and the last error of consumer groups");
  groups->add_option("table", command.table, "The table [all]");
  add_output_option(*groups, groups_json);
  groups->footer("Examples:\n  stator stream groups Music -o json");

  for (CLI::App* verb : {tail, consume, groups}) add_service_options(*verb, command.service);
  if (auto stopped = parse_options(app, arguments)) return model::Failure(std::move(*stopped));
  command.pretty = groups->parsed() ? !groups_json : tail_output != "json";
  if (groups->parsed()) command.verb = StreamVerb::kGroups;
  if (consume->parsed()) {
    command.verb = StreamVerb::kConsume;
    if (command.group.empty() || command.group.size() > 255) return usage_error("group: the name must have 1 to 255 bytes");
    if (auto error = finish_consumer(command.consumer, texts)) return usage_error(*error);
  }
  return command;
}

}  // namespace stator::cli
