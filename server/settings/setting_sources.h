// The settings of `stator serve` as text, before they are parsed: what one source (a file, the environment, a command line) says.
// The launcher stores them in this form.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "model/result.h"
#include "server/settings/config.h"
#include "server/settings/setting.h"

namespace stator::server {

inline constexpr char kConfigVariable[] = "STATOR_CONFIG";
// Buckets recognize a file of settings by its contents only up to this size (server/serve/bucket_rules.cpp), so a larger one must
// be named *.toml.
inline constexpr size_t kSettingsFileBytesMax = size_t{64} * 1024;

// By the name of the setting, as in {"auth", "on"}.
using SettingValues = std::map<std::string, std::string>;

// Returns the error for the first invalid value. `source` is named in it, as in "the environment".
std::optional<Message> check_settings(const SettingValues& values, std::string_view source);

// Refuses unknown keys and invalid values, with their lines.
model::Result<SettingValues, Message> read_settings_file(const std::string& path);
SettingValues settings_in_environment(const Environment& environment);

// What the command line of `stator serve` says.
struct SettingFlags {
  SettingValues values;
  std::optional<std::string> file;  // --config
  std::string weaken;               // --weaken
};

// A flag overrides its variable, which overrides the file.
model::Result<ServeConfig, Message> resolve_config(const SettingFlags& flags, const Environment& environment);

}  // namespace stator::server
