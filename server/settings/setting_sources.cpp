// Reads the TOML file and the environment. The list of settings is in config.cpp.
#include "server/settings/setting_sources.h"

#include <toml++/toml.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "server/settings/secret_values.h"

namespace stator::server {
namespace {

// A TOML value as the text that a flag would have; nullopt for what no setting takes.
std::optional<std::string> toml_text(const toml::node& node) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* number = node.as_integer()) return std::to_string(number->get());
  if (const auto* boolean = node.as_boolean()) return boolean->get() ? "true" : "false";
  if (const auto* list = node.as_array()) {
    std::string joined;
    for (const toml::node& element : *list) {
      const auto* text = element.as_string();
      if (text == nullptr) return std::nullopt;
      if (!joined.empty()) joined += ',';
      joined += text->get();
    }
    return joined;
  }
  return std::nullopt;
}

// A file that cannot be read to its end must not pass for an empty one, in which every protection is off.
model::Result<std::string, Message> read_whole_settings_file(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored))
    return usage_error(path + ": this is a folder, not a TOML file. Docker makes one where the source of a mount is missing");
  std::ifstream file(path);
  std::string text;
  for (std::string line; std::getline(file, line);) text += line + "\n";
  if (file.bad() || !file.eof())
    return usage_error(without_missing_name(path + ": cannot be read: " + std::generic_category().message(errno), path));
  if (text.size() > kSettingsFileBytesMax && !path.ends_with(".toml"))
    return usage_error(path + ": a file of settings with more than " + std::to_string(kSettingsFileBytesMax / 1024) +
                       " KiB needs a name that ends with .toml");
  return text;
}

}  // namespace

model::Result<SettingValues, Message> read_settings_file(const std::string& path) {
  const auto contents = read_whole_settings_file(path);
  if (!contents) return model::Failure(contents.error());
  toml::table table;
  try {
    table = toml::parse(*contents, path);
  } catch (const toml::parse_error& error) {
    std::string where = path;
    if (error.source().begin.line > 0) where += ":" + std::to_string(error.source().begin.line);
    return usage_error(where + ": " + std::string(error.description()));
  }
  SettingValues values;
  for (const auto& [key, node] : table) {
    const std::string name(key.str());
    const std::string line = path + ":" + std::to_string(node.source().begin.line);
    const std::string where = line + ": ";
    if (find_setting(name) == nullptr) {
      std::string names;
      for (const Setting& setting : all_settings()) {
        if (!setting.is_hidden()) names += std::string(names.empty() ? "" : ", ") + setting.name;
      }
      return usage_error(where + "unknown key '" + name + "'; known are " + names);
    }
    auto text = toml_text(node);
    if (!text) return usage_error(where + name + " has a value of the wrong type");
    if (auto wrong = check_settings({{name, *text}}, line)) return model::Failure(std::move(*wrong));
    values.emplace(name, std::move(*text));
  }
  return values;
}

SettingValues settings_in_environment(const Environment& environment) {
  SettingValues values;
  for (const Setting& setting : all_settings()) {
    if (auto value = environment(setting.variable)) values.emplace(setting.name, std::move(*value));
  }
  // Kubernetes and Docker links set NAME_PORT=tcp://ADDRESS:PORT for a service called stator, or stator-admin.
  std::erase_if(values,
                [](const auto& setting) { return setting.first.ends_with("port") && setting.second.starts_with("tcp://"); });
  // Templates leave variables empty. As a value, that would replace a list of origins with the default.
  std::erase_if(values, [](const auto& setting) {
    return setting_traits(setting.first).guard == SettingGuard::kAllowsOrigins &&
           setting.second.find_first_not_of(", ") == std::string::npos;
  });
  return values;
}

}  // namespace stator::server
