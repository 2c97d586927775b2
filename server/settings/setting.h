// Setting: a row of the table in config.cpp. Flags, help, variables, files and the launcher all follow from the row, so no other
// code lists settings by name (tests/tidy/test_configuration.py).
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "server/settings/setting_texts.h"

namespace stator::server {

// What the launcher does with a setting.
enum class SettingScope : uint8_t {
  kShared,  // stores it, and gives it to all nodes
  // The same, but never from the environment. Programs that set STATOR_HOST for `stator serve`, as the container image does, rely
  // on local clusters staying on loopback.
  kSharedIfGiven,
  kDivided,       // stores it, and gives each node a share
  kPerNode,       // chooses it for each node, and refuses it from the user
  kLauncherFlag,  // chooses it for each node, and has a flag of its own with this name
};

// Which values name a file or folder. The launcher makes these absolute, since later commands may run in another directory.
enum class SettingPath : uint8_t {
  kNoPath,
  kPlainPath,  // all
  kFileUrl,    // file://PATH
  kPathOrUrl,  // all but s3://
  kKeySource,  // file:PATH and ./PATH
};

// How a value can weaken a cluster's security, which the launcher's environment must not do. The protections that a cluster
// itself requires have their levels in model/protections.h instead.
enum class SettingGuard : uint8_t {
  kUnguarded,
  kOpensIfOn,
  kAllowsHosts,    // a list, in which "*" allows all
  kAllowsOrigins,  // the same, and an empty list stands for a default that may allow all
};

struct SettingTraits {
  SettingScope scope = SettingScope::kShared;
  SettingPath path = SettingPath::kNoPath;
  SettingGuard guard = SettingGuard::kUnguarded;
  std::string (*guarded_default)() = nullptr;  // of a guard or protection, unless it is off or an empty list
  bool needs_cluster = false;                  // `stator serve` refuses it without --cluster-addr
  bool regions_inherit = false;                // a region that is added to a folder takes it from the others
  bool accumulates = false;                    // repeated flags add up; otherwise the last one counts
  bool may_hold_secret = false;                // a bug report leaves its value out

  bool is_per_node() const { return scope == SettingScope::kPerNode || scope == SettingScope::kLauncherFlag; }
};

struct ConfigDraft;
struct ServeConfig;

// Whether the nodes of a cluster compare a setting (setting_agreement.h). It has no default, so a new setting has to choose.
struct SettingAgreement {
  using Value = std::string (*)(const ServeConfig&);
  constexpr explicit SettingAgreement(Value compared) : value(compared) {}
  Value value;  // null if they do not. REQUIRES: the configuration is that of a node of a cluster
};

struct Setting {
  const char* name;  // the flag without its dashes, and the TOML key
  const char* variable;
  const char* value_name;  // in help, as PORT in "--port PORT"; empty if the flag takes no value
  const char* heading;     // in help; empty for the settings of our own tests and packages
  const char* help;
  SettingError (*set)(ConfigDraft&, std::string_view);
  SettingAgreement agreement;
  SettingTraits traits = {};

  bool is_switch() const { return *value_name == '\0'; }
  bool is_hidden() const { return *heading == '\0'; }
};

std::span<const Setting> all_settings();

// Null if there is none.
inline const Setting* find_setting(std::string_view name) {
  const auto settings = all_settings();
  const auto found = std::ranges::find(settings, name, &Setting::name);
  return found == settings.end() ? nullptr : &*found;
}

// An unknown name has the defaults, because a later version may have stored it.
inline SettingTraits setting_traits(std::string_view name) {
  const Setting* setting = find_setting(name);
  return setting == nullptr ? SettingTraits{} : setting->traits;
}

}  // namespace stator::server
