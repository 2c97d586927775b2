// Removes from settings and logs what a bug report must not contain: secrets, and the keys and values of items.
#pragma once

#include <string>
#include <string_view>

#include "server/settings/setting_sources.h"

namespace stator::server {

// A JSON object with the fields "build" and "settings".
std::string redacted_settings(std::string_view build, const SettingValues& settings);

// `log` has whole lines of a server's stderr, of this release or an earlier one. Each omission is shown.
std::string redacted_log(std::string_view log);

}  // namespace stator::server
