// CLI11's exceptions become values here.
#include "cli/options/parse_options.h"

#include <algorithm>
#include <sstream>

#include "cli/options/command_help.h"

namespace stator::cli {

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
