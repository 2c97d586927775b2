// Reads the flags and the file. cluster_settings.cpp merges them with the environment and with what is stored.
#include "cli/cluster/local/setting_flags.h"

#include <memory>
#include <string>
#include <utility>

#include "cli/options/parse_options.h"

namespace stator::cli {
namespace {

// Checks the settings of one source, and removes those that are the launcher's own.
OptionError keep_shared_settings(SettingValues& values, const std::string& source) {
  std::erase_if(values, [](const auto& setting) { return setting_traits(setting.first).scope == SettingScope::kLauncherFlag; });
  if (auto error = check_settings(values, source)) return error;
  if (const auto in_memory = values.extract("in-memory"); in_memory && says_true(in_memory.mapped()))
    return option_error(
        "in-memory (" + source +
        "): nodes of a cluster keep their data on disk; use `stator serve --in-memory`, with --detach for the background");
  for (const auto& [name, value] : values) {
    if (setting_traits(name).is_per_node())
      return option_error(name + " (" + source +
                          "): the launcher sets it for each node; leave it out, or start the nodes with `stator serve`");
  }
  return std::nullopt;
}

OptionError read_setting_flags(ClusterCommand& command) {
  std::erase_if(command.settings, [](const auto& setting) { return setting.second.empty(); });  // not given
  if (auto error = keep_shared_settings(command.settings, "the command line")) return error;
  if (command.settings.contains("region")) command.region = command.settings.at("region");
  for (const std::string& name : command.reset) {
    if (const Setting* setting = find_setting(name); setting == nullptr || setting->traits.is_per_node())
      return option_error("reset: '" + name + "' is not a setting that is stored; name one as in --reset tls-cert");
  }
  return std::nullopt;
}

// `file` gets all its settings, and `command` those that the nodes share.
OptionError read_config_option(const std::string& path, SettingValues& file, ClusterCommand& command) {
  if (path.empty()) return std::nullopt;
  auto values = read_settings_file(path);
  if (!values) return std::move(values).error();
  command.has_config = true;
  command.file_settings = file = std::move(*values);
  return keep_shared_settings(command.file_settings, path);
}

OptionError complete_launcher_flags(const CLI::App& app, const SettingValues& file, ClusterCommand& command) {
  if (app.count("--data-dir") == 0 && file.contains("data-dir")) command.data_dir = file.at("data-dir");
  const auto read_port = [&](const char* name, unsigned least, std::optional<uint16_t>& port) {
    return port || !file.contains(name) ? std::nullopt : read_option_number(name, file.at(name), least, kFirstPortMax, port);
  };
  if (auto error = read_port("port", 1, command.port)) return error;
  if (auto error = read_port("admin-port", 0, command.admin_port)) return error;
  if (command.admin_port == 0) command.admin_port.reset();  // any free one, as the launcher chooses anyway
  return std::nullopt;
}

}  // namespace

void add_setting_flags(VerbOptions& options, ClusterCommand& command, bool can_reset) {
  CLI::App& app = options.app();
  options.check([&command] { return read_setting_flags(command); }, VerbOptions::kSettings);
  const auto file = std::make_shared<SettingValues>();
  const auto read_file = [file, &command](const std::string& path) { return read_config_option(path, *file, command); };
  // A variable that a script forgot to set must not start a cluster without the file's protections.
  options.parsed("--config", "TOML file with settings of `stator serve`", read_file, VerbOptions::kSettings)
      ->take_last()
      ->check(refuse_empty_value);
  options.check([&app, file, &command] { return complete_launcher_flags(app, *file, command); });
  if (can_reset) app.add_option("--reset", command.reset, "Stored settings to reset to their defaults")->delimiter(',');
  for (const Setting& setting : all_settings()) {
    if (setting.traits.scope == SettingScope::kLauncherFlag) continue;
    std::string& text = command.settings[setting.name];
    CLI::Option* option = setting.is_switch()
                              ? app.add_flag(std::string("--") + setting.name + "{true}", text, setting.help)->take_last()
                              : add_setting_option(app, setting, text);
    const bool is_listed = !setting.is_hidden() && !setting.traits.is_per_node();
    if (!is_listed) option->type_name("TEXT");  // value names are for help
    option->group(is_listed ? std::string(setting.heading) + " (for all nodes, stored in the folder)" : "");
  }
}

}  // namespace stator::cli
