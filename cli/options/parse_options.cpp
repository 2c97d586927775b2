// CLI11's exceptions become values here.
#include "cli/options/parse_options.h"

#include <algorithm>
#include <sstream>

#include "cli/options/command_help.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

// The values are not shown, since they may contain passwords.
void warn_of_overridden_options(const CLI::App& app) {
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_multi_option_policy() != CLI::MultiOptionPolicy::TakeLast || option->get_expected_min() == 0) continue;
    if (std::ranges::adjacent_find(option->results(), std::not_equal_to()) == option->results().end()) continue;
    print_error("warning: " + option->get_name() + " is repeated, and only its last value counts" +
                (option->get_type_name().ends_with(",...") ? "; separate several by commas" : ""));
  }
  for (const CLI::App* command : app.get_subcommands()) warn_of_overridden_options(*command);
}

}  // namespace

std::optional<Message> parse_options(CLI::App& app, std::vector<std::string> arguments, const std::string& before,
                                     const std::string& after) {
  std::reverse(arguments.begin(), arguments.end());  // CLI11 takes a vector from its end
  use_help_layout(app);
  try {
    app.parse(arguments);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() != 0) {
      const std::string hint = after.empty() ? "; see `" + selected_command(app) + " --help`" : after;
      return usage_error(before + usage_problem(app, error) + hint).error;
    }
    std::ostringstream out, ignored;
    app.exit(error, out, ignored);
    return Message{out.str(), 0};
  }
  warn_of_overridden_options(app);
  return std::nullopt;
}

CLI::Option* add_output_option(CLI::App& app, bool& json) {
  const auto store = [&json](const std::string& format) { json = format == "json"; };
  return app.add_option_function<std::string>("-o,--output", store, "Output format [text]")
      ->take_last()
      ->check(CLI::IsMember({"text", "json"}));
}

CLI::Option* add_setting_option(CLI::App& app, const Setting& setting, std::string& text) {
  return app.add_option(std::string("--") + setting.name, text, setting.help)
      ->type_name(setting.is_hidden() ? "TEXT" : setting.value_name)
      ->multi_option_policy(setting.traits.accumulates ? CLI::MultiOptionPolicy::Join : CLI::MultiOptionPolicy::TakeLast);
}

std::string refuse_empty_value(const std::string& value) { return value.empty() ? "the value is empty" : ""; }

}  // namespace stator::cli
