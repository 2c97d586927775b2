// Keeps a secret out of messages when it was given in the wrong place: as the value of another setting, or as the name of its
// file. Text of less than 16 bytes is kept, since generated secrets are longer and a typo is hard to find without it.
#pragma once

#include <string>
#include <string_view>

#include "server/settings/setting_sources.h"

namespace stator::server {

// Whether `value` is a URL with a user or a password.
bool has_url_credentials(std::string_view value);

// Redacts the parts of `value` that `message` repeats, unless it has the usual form of a path or an address.
std::string without_value(std::string_view message, std::string_view value);

// Redacts the part of `path` that does not exist, unless that has the usual form of a file's name.
std::string without_missing_name(std::string_view message, std::string_view path);

// The same for all files and folders that the settings name.
std::string without_missing_names(std::string_view message, const SettingValues& settings);

}  // namespace stator::server
