// Each setting has a flag. CLI11 only collects their texts: its own configuration files would win over the environment.
#include "cli/options/serve_options.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>

#include "cli/options/arguments.h"
#include "cli/options/parse_options.h"
#include "server/settings/secret_values.h"
#include "server/settings/setting_sources.h"

namespace stator::cli {
namespace {

struct ServeFlags : SettingFlags {
  bool json = false;
  bool exits_with_parent = false;
};

// Returns why --database-per-key cannot work with the other settings; empty if it can.
std::string database_per_key_conflict(const ServeConfig& config) {
  if (!config.in_memory || !config.dev) return "database-per-key is for tests: give in-memory and dev too";
  // The shared port protects nothing, and the databases cannot share a file or an address.
  const std::pair<const char*, bool> others[] = {{"auth", config.access.auth},
                                                 {"tls-cert", !config.security.tls_cert.empty()},
                                                 {"admin-token-file", !config.security.admin_token_file.empty()},
                                                 {"audit-log", !config.access.audit_log.empty()},
                                                 {"archive", !config.archive.empty()},
                                                 {"region", !config.region.name.empty()}};
  for (const auto& [name, is_set] : others) {
    if (is_set) return std::string("database-per-key cannot be combined with ") + name + ": leave one of them out";
  }
  return {};
}

model::Result<ServeFlags, Message> read_serve_flags(const std::vector<std::string>& arguments, std::string_view version) {
  CLI::App app{"Stator: a DynamoDB-compatible, replicated database"};
  app.name("stator");
  app.set_version_flag("--version", "stator " + std::string(version));
  app.require_subcommand(1);
  CLI::App* serve = app.add_subcommand("serve", "Serve the DynamoDB API");
  ServeFlags flags;
  std::map<std::string, std::string> texts;
  std::map<std::string, bool> switches;
  for (const Setting& setting : all_settings()) {
    CLI::Option* option = setting.is_switch() ? serve->add_flag(std::string("--") + setting.name, switches[setting.name])
                                              : add_setting_option(*serve, setting, texts[setting.name]);
    option->description(std::string(setting.help) + " (" + setting.variable + ")")->group(setting.heading);
  }
  serve->add_option("--config", flags.file, "TOML file with these settings as keys (STATOR_CONFIG)");
  serve->add_flag(kDetachFlag)->description("Run in the background, and return once the server is ready; `stator stop` stops it");
  serve->add_flag("--exit-with-parent", flags.exits_with_parent,
                  "Stop when the parent process ends, or closes the pipe on standard input");
  add_output_option(*serve, flags.json)->description("Format of the addresses, which are printed when it is ready [text]");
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
  if (auto stopped = parse_options(app, words)) {
    // CLI11 quotes what it refuses, and a service's errors go to a log.
    for (const std::string_view word : words) {
      const bool is_flag = word.starts_with("--") && !word.starts_with("---");  // a key in PEM begins with five dashes
      const std::string_view value = is_flag ? word.substr(std::min(word.find('='), word.size() - 1) + 1) : word;
      if (stopped->exit_code != 0) stopped->text = without_missing_name(stopped->text, value);
    }
    return model::Failure(std::move(*stopped));
  }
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
  auto config = resolve_config(*flags, environment);
  if (!config) return config;
  config->prints_json = flags->json;
  config->exits_with_parent = flags->exits_with_parent;
  config->flags = flags->values;
  if (std::ranges::any_of(arguments, is_dynamodb_local_word)) config->allows_open = true;
  if (!config->database_per_key && (config->separate_regions || config->database_idle_s != 0))
    return usage_error(std::string(config->separate_regions ? "separate-regions" : "database-idle-timeout") +
                       " needs database-per-key: give that too, or leave it out");
  if (config->database_per_key && std::ranges::count(arguments, "-sharedDb") != 0)
    return usage_error("database-per-key is the opposite of -sharedDb: leave one of them out");
  if (std::string conflict = config->database_per_key ? database_per_key_conflict(*config) : ""; !conflict.empty())
    return usage_error(std::move(conflict));
  return config;
}

}  // namespace stator::cli
