// Each setting has a flag. CLI11 only collects their texts: its own configuration files would win over the environment.
#include "cli/options/serve_options.h"

#include <CLI/CLI.hpp>
#include <map>

#include "cli/options/arguments.h"
#include "cli/options/parse_options.h"
#include "server/settings/setting_sources.h"

namespace stator::cli {
namespace {

model::Result<SettingFlags, Message> read_serve_flags(const std::vector<std::string>& arguments, std::string_view version) {
  CLI::App app{"Stator: a DynamoDB-compatible, replicated database"};
  app.name("stator");
  app.set_version_flag("--version", "stator " + std::string(version));
  app.require_subcommand(1);
  CLI::App* serve = app.add_subcommand("serve", "Serve the DynamoDB API");
  SettingFlags flags;
  std::map<std::string, std::string> texts;
  std::map<std::string, bool> switches;
  for (const Setting& setting : all_settings()) {
    CLI::Option* option = setting.is_switch() ? serve->add_flag(std::string("--") + setting.name, switches[setting.name])
                                              : add_setting_option(*serve, setting, texts[setting.name]);
    option->description(std::string(setting.help) + " (" + setting.variable + ")")->group(setting.heading);
  }
  serve->add_option("--config", flags.file, "TOML file with these settings as keys (STATOR_CONFIG)");
  serve->add_flag(kDetachFlag)->description("Run in the background, and return once the server is ready; `stator stop` stops it");
  serve->add_option("--weaken", flags.weaken, "Protections to require no longer: auth, audit, encrypt-data, tls, cluster-tls")
      ->type_name("NAME,...")
      ->group(find_setting("auth")->heading);
  serve->footer(
      "A flag overrides its variable, which overrides the file.\n\nExamples:\n  stator serve --in-memory\n"
      "  stator serve --host 0.0.0.0 --data-dir /var/lib/stator --auth on");
  const auto words = rewrite_arguments(arguments);
  if (!words.empty() && !words.front().starts_with('-') && words.front() != "serve") {
    return usage_error("there is no command '" + words.front() + "'; `stator --help` lists them");
  }
  if (arguments.empty()) return model::Failure(Message{app.help(), kUsageError});
  if (auto stopped = parse_options(app, words)) return model::Failure(std::move(*stopped));
  if (serve->count(kDetachFlag) != 0) return usage_error("--detach takes no value");
  for (const Setting& setting : all_settings()) {
    if (serve->count(std::string("--") + setting.name) == 0) continue;
    // A switch may be given as --name=false.
    flags.values[setting.name] = !setting.is_switch() ? texts[setting.name] : switches[setting.name] ? "true" : "false";
  }
  return flags;
}

}  // namespace

model::Result<ServeConfig, Message> read_config(const std::vector<std::string>& arguments, const Environment& environment,
                                                std::string_view version) {
  const auto flags = read_serve_flags(arguments, version);
  if (!flags) return model::Failure(flags.error());
  return resolve_config(*flags, environment);
}

}  // namespace stator::cli
