// The whole text has to be the number.
#include "server/settings/setting_texts.h"

#include <algorithm>

#include "model/text.h"
#include "server/settings/config.h"

namespace stator::server {

SettingError parse_number(std::string_view text, unsigned least, unsigned most, unsigned& out) {
  const auto value = model::to_number<unsigned>(text);
  if (!value || *value < least || *value > most) {
    return "'" + std::string(text) + "' is not a number from " + std::to_string(least) + " to " + std::to_string(most);
  }
  out = *value;
  return {};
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

}  // namespace stator::server
