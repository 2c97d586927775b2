// The whole text has to be the number.
#include "server/settings/setting_texts.h"

#include <algorithm>

#include "model/text.h"
#include "server/settings/config.h"

namespace stator::server {
namespace {

// Returns the plain number for a text that ends with one of the units, and otherwise the text.
std::string without_setting_unit(std::string_view text, std::initializer_list<std::pair<std::string_view, uint64_t>> units) {
  std::string_view rest = text;
  const auto number = model::take_number<unsigned>(rest);
  for (const auto& [unit, factor] : units) {
    if (number && model::equals_ignoring_case(model::trimmed(rest), unit)) return std::to_string(*number * factor);
  }
  return std::string(text);
}

}  // namespace

SettingError parse_number(std::string_view text, unsigned least, unsigned most, unsigned& out) {
  const auto value = model::to_number<unsigned>(text);
  if (!value || *value < least || *value > most) {
    return "'" + std::string(text) + "' is not a number from " + std::to_string(least) + " to " + std::to_string(most);
  }
  out = *value;
  return {};
}

SettingError parse_seconds(std::string_view text, unsigned least, unsigned most, unsigned& out) {
  const std::string plain = without_setting_unit(text, {{"s", 1}, {"m", 60}, {"h", 3'600}, {"d", 86'400}});
  const SettingError error = parse_number(plain, least, most, out);
  return error.empty() ? error : error + " (seconds, unless s, m, h or d follows)";
}

SettingError parse_mebibytes(std::string_view text, unsigned least, unsigned most, unsigned& out) {
  const std::string plain = without_setting_unit(text, {{"MB", 1}, {"MiB", 1}, {"GB", 1'024}, {"GiB", 1'024}});
  const SettingError error = parse_number(plain, least, most, out);
  return error.empty() ? error : error + " (MiB, unless MB or GB follows)";
}

SettingError parse_port(std::string_view text, uint16_t& out) {
  unsigned value = 0;
  SettingError error = parse_number(text, 0, 65535, value);
  if (error.empty()) out = static_cast<uint16_t>(value);
  return error;
}

bool is_zone_name(std::string_view text) {
  return !text.empty() && text.size() <= kZoneBytesMax && std::all_of(text.begin(), text.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
  });
}

SettingError check_home_folder(std::string_view text) {
  for (const std::string_view scheme : {"file://", "file:"}) {
    if (text.starts_with(scheme)) text.remove_prefix(scheme.size());
  }
  if (text != "~" && !text.starts_with("~/")) return {};
  return "~ is not expanded here: write out the home folder, or ./~ for a folder of that name";
}

bool says_true(std::string_view text) { return text == "1" || model::lower_case(text) == "true"; }

SettingError set_switch(bool& setting, std::string_view text) {
  if (!says_true(text) && text != "0" && model::lower_case(text) != "false")
    return "'" + std::string(text) + "' is neither true nor false";
  setting = says_true(text);
  return {};
}

SettingError set_on_or_off(bool& setting, std::string_view text) {
  const std::string word = model::lower_case(text);
  if (word != "on" && word != "off") return "'" + std::string(text) + "' is neither on nor off";
  setting = word == "on";
  return {};
}

}  // namespace stator::server
