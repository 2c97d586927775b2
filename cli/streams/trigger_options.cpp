// The options of `stator trigger`.
#include "cli/streams/trigger_options.h"

#include <CLI/CLI.hpp>
#include <optional>
#include <ranges>

#include "api/internal/trigger_headers.h"
#include "cli/options/consumer_flags.h"
#include "cli/options/parse_options.h"
#include "model/text.h"
#include "os/wall_clock.h"
#include "server/settings/aws_settings.h"

namespace stator::cli {
namespace {

// The error is one line.
std::optional<std::string> finish_trigger(api::Trigger& trigger, consumers::ConsumerOptions& options, const ConsumerTexts& texts,
                                          const std::string& from) {
  if (auto error = finish_consumer(options, texts)) return error;
  const auto start = read_start(from, os::system_clock_seconds());
  if (!start) return "from: '" + from + "' is not latest, trim_horizon, snapshot or a time";
  // The cluster's clock says when "latest" is.
  trigger.from_snapshot = is_snapshot_start(from);
  const bool is_now = trigger.from_snapshot || model::equals_ignoring_case(from, "latest");
  trigger.start_ms = is_now ? -1 : static_cast<int64_t>(*start * 1e3);
  if (trigger.name.empty()) trigger.name = trigger.table;
  trigger.webhook = texts.webhook;
  trigger.command = options.recipient.command;
  trigger.batch_size = static_cast<int64_t>(options.batch_size);
  trigger.window_s = texts.window;
  trigger.parallel = static_cast<int64_t>(options.parallel);
  trigger.max_concurrency = static_cast<int64_t>(options.max_concurrency);
  trigger.retries = options.retries;
  trigger.max_age_s = texts.age;
  trigger.timeout_s = texts.timeout;
  trigger.bisects = options.bisects;
  trigger.reports_failures = options.reports_failures;
  trigger.filters = options.filters;
  return std::nullopt;
}

// Each argument is "NAME: VALUE", or "@FILE" with such lines. The error quotes none of them.
model::Result<api::TriggerHeaders, std::string> read_trigger_headers(const std::vector<std::string>& arguments) {
  api::TriggerHeaders headers;
  for (const std::string& argument : arguments) {
    const bool is_file = argument.starts_with('@');
    const auto text = is_file ? server::read_text_file(argument.substr(1)) : argument;
    if (!text) return model::Failure(std::string("the file cannot be read"));
    const size_t before = headers.size();
    for (const auto part : std::views::split(*text, is_file ? '\n' : '\0')) {
      const std::string_view line = model::trimmed(std::string_view(part), " \t\r");
      if (line.empty()) continue;
      const size_t colon = line.find(':');
      if (colon == std::string_view::npos) return model::Failure(std::string("give 'NAME: VALUE' or @FILE"));
      if (!headers.emplace(line.substr(0, colon), model::trimmed(line.substr(colon + 1), " \t")).second)
        return model::Failure(std::string("a header is given twice"));
    }
    if (headers.size() == before) return model::Failure(std::string("it is empty"));
  }
  if (auto error = api::trigger_headers_error(headers)) return model::Failure(std::move(*error));
  return headers;
}

void add_header_option(CLI::App& verb, std::vector<std::string>& headers) {
  verb.add_option("--header", headers, "Send 'NAME: VALUE', or the lines of @FILE, to the webhook; the value is never shown")
      ->type_name("HEADER")
      ->allow_extra_args(false)
      ->excludes("--exec");
}

void collect_trigger_changes(const CLI::App& update, TriggerCommand& command) {
  const auto take = [&](const char* flag, auto field) {
    if (update.count(flag) == 0) return;
    command.changes.emplace_back([field, value = command.trigger.*field](api::Trigger& stored) { stored.*field = value; });
  };
  for (const char* flag : {"--webhook", "--exec"}) {  // each replaces the other
    take(flag, &api::Trigger::webhook);
    take(flag, &api::Trigger::command);
  }
  take("--batch-size", &api::Trigger::batch_size);
  take("--batch-window", &api::Trigger::window_s);
  take("--parallel", &api::Trigger::parallel);
  take("--max-concurrency", &api::Trigger::max_concurrency);
  take("--filter", &api::Trigger::filters);
  take("--no-filter", &api::Trigger::filters);
  take("--bisect", &api::Trigger::bisects);
  take("--report-failures", &api::Trigger::reports_failures);
  take("--retries", &api::Trigger::retries);
  take("--max-age", &api::Trigger::max_age_s);
  take("--timeout", &api::Trigger::timeout_s);
  take("--on-failure", &api::Trigger::on_failure);
  take("--header", &api::Trigger::headers);
  take("--no-header", &api::Trigger::headers);
}

}  // namespace

model::Result<TriggerCommand, Message> read_trigger_command(const std::vector<std::string>& arguments, std::string_view program) {
  const std::string name = std::string(program) + " trigger";
  CLI::App app{"Have the cluster call a webhook or a command on a table's changes"};
  app.name(name);
  app.require_subcommand(1);
  TriggerCommand command;
  api::Trigger& trigger = command.trigger;
  consumers::ConsumerOptions options;
  ConsumerTexts texts;
  std::string from = "latest";
  std::vector<std::string> headers;
  CLI::App* create = app.add_subcommand("create", "Create a trigger");
  create->add_option("table", trigger.table, "The table, which must have a stream")->required();
  create->add_option("--name", trigger.name, "Name of the trigger: letters, digits, '-', '_' and '.' [the table's name]");
  create->add_option("--from", from, "Where it starts: latest, trim_horizon, snapshot or a time [latest]")->type_name("POSITION");
  add_consumer_flags(*create, options, texts);
  add_header_option(*create, headers);
  create->add_option("--on-failure", trigger.on_failure, "POST dropped events to this URL");
  CLI::App* update = app.add_subcommand("update", "Change the given settings of a trigger, and keep its position");
  update->add_option("name", trigger.name, "The trigger")->required();
  add_consumer_flags(*update, options, texts);
  add_header_option(*update, headers);
  update->add_flag("--no-header")->description("Remove all headers")->excludes("--header");
  update->add_flag("--no-filter")->description("Remove all filters")->excludes("--filter");
  update->add_option("--on-failure", trigger.on_failure, "POST dropped events to this URL; '' for none");
  CLI::App* adopt = app.add_subcommand("adopt", "Become the owner of a trigger from before --auth on, which then continues");
  CLI::App* pause = app.add_subcommand("pause", "Stop the calls of a trigger, and keep its position");
  CLI::App* resume = app.add_subcommand("resume", "Continue a paused trigger");
  CLI::App* remove = app.add_subcommand("delete", "Delete a trigger");
  for (CLI::App* verb : {adopt, pause, resume, remove}) verb->add_option("name", trigger.name, "The trigger")->required();
  CLI::App* list = app.add_subcommand("list", "List the triggers");
  CLI::App* status = app.add_subcommand("status", "Show the lag and the last error of triggers");
  status->add_option("name", trigger.name, "The trigger [all]");
  for (CLI::App* verb : {&app, create, update, adopt, pause, resume, remove, list, status}) {
    verb->footer(
        "Examples:\n  stator trigger create Music --name search --webhook http://localhost:7000/changes\n"
        "  stator trigger update search --webhook http://localhost:7001/changes\n"
        "  stator trigger status search");
    if (verb == &app) continue;
    add_output_option(*verb, command.json);
    add_service_options(*verb, command.service);
  }
  if (auto stopped = parse_options(app, arguments)) {
    // The usual message quotes the word, which may be the rest of a header.
    const bool has_header = create->count("--header") + update->count("--header") != 0;
    if (const auto extra = app.remaining(true); has_header && !extra.empty() && !extra.front().starts_with('-'))
      return usage_error("unexpected argument; put a header in quotes, as in --header 'NAME: VALUE'");
    return model::Failure(std::move(*stopped));
  }
  command.verb = create->parsed()   ? TriggerVerb::kCreate
                 : update->parsed() ? TriggerVerb::kUpdate
                 : adopt->parsed()  ? TriggerVerb::kAdopt
                 : pause->parsed()  ? TriggerVerb::kPause
                 : resume->parsed() ? TriggerVerb::kResume
                 : remove->parsed() ? TriggerVerb::kDelete
                 : status->parsed() ? TriggerVerb::kStatus
                                    : TriggerVerb::kList;
  texts.needs_recipient = create->parsed();
  if (create->parsed() || update->parsed()) {
    if (auto error = finish_trigger(trigger, options, texts, from)) return usage_error(*error);
  }
  if (!headers.empty() || update->count("--no-header") != 0) {
    auto read = read_trigger_headers(headers);
    if (!read) return usage_error("header: " + read.error());
    trigger.headers = std::move(*read);
  }
  collect_trigger_changes(*update, command);
  if (update->parsed() && command.changes.empty()) return usage_error("give a setting to change, such as --webhook URL");
  return command;
}

}  // namespace stator::cli
