// Numbers out of the texts of settings. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace stator::server {

// Empty where the text was taken; else what is wrong with it.
using SettingError = std::string;

SettingError parse_number(std::string_view text, unsigned least, unsigned most, unsigned& out);
// These also take a unit, as in 24h or 1GB.
SettingError parse_seconds(std::string_view text, unsigned least, unsigned most, unsigned& out);
SettingError parse_mebibytes(std::string_view text, unsigned least, unsigned most, unsigned& out);
SettingError parse_port(std::string_view text, uint16_t& out);
// No shell expands ~ in a file, in a variable or behind '=', and a folder named ~ is dangerous to delete.
SettingError check_home_folder(std::string_view text);
// Whether the text turns a switch on.
bool says_true(std::string_view text);
SettingError set_switch(bool& setting, std::string_view text);
SettingError set_on_or_off(bool& setting, std::string_view text);

}  // namespace stator::server
