// Of a log file, only the server's own messages are kept. Other lines are its banner, or events of the audit log.
#include "server/serve/redaction.h"

#include <algorithm>
#include <array>

#include "api/json.h"
#include "model/outside_text.h"
#include "model/text.h"
#include "server/settings/secret_values.h"

namespace stator::server {
namespace {

// The logger writes "2027-01-05T06:36:26.123456+00:00 info message". Other programs' lines begin with a time too.
bool is_logger_line(std::string_view line, std::string_view time_pattern) {
  const auto fits = [](char pattern, char byte) {
    return pattern == '0' ? model::is_digit(byte) : pattern == byte || (pattern == '+' && byte == '-');
  };
  if (!std::ranges::equal(time_pattern, line.substr(0, time_pattern.size()), fits)) return false;
  constexpr std::array<std::string_view, 6> kLevels{"trace ", "debug ", "info ", "warning ", "error ", "critical "};
  return std::ranges::any_of(kLevels,
                             [&](std::string_view level) { return line.substr(time_pattern.size()).starts_with(level); });
}

bool is_crash_line(std::string_view line) {
  return line.starts_with("terminate called ") || line.starts_with("  what():") ||
         (line.contains(": assertion failed: ") && !line.starts_with('{') && !line.starts_with("stator: ") &&
          !model::is_digit(line.front()));
}

}  // namespace

std::string redacted_settings(std::string_view build, const SettingValues& settings) {
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("build").string(build).key("settings").begin_object();
  for (const auto& [name, value] : settings) {
    const Setting* setting = find_setting(name);  // null if a later release has stored it
    const bool is_secret = setting == nullptr || setting->traits.may_hold_secret || has_url_credentials(value);
    out.key(name).string(is_secret ? std::string(model::kRedacted) : without_missing_names(value, {{name, value}}));
  }
  out.end_object().end_object();
  return text;
}

std::string redacted_log(std::string_view log) {
  // Releases up to 0.2.0 marked nothing, and their times have only milliseconds.
  constexpr std::string_view kTime = "0000-00-00T00:00:00.000000+00:00 ";
  constexpr std::string_view kEarlierTime = "0000-00-00T00:00:00.000+00:00 ";
  const std::string omission = std::string(model::kRedacted) + "\n";
  std::string text;
  bool writer_marks = false;  // whether the process that wrote the last line of the logger marks outside text
  for (const std::string_view line : model::split(log, '\n')) {
    if (line.empty()) continue;
    const bool is_current = is_logger_line(line, kTime);
    writer_marks = is_current || (writer_marks && !is_logger_line(line, kEarlierTime));
    if (is_current || (writer_marks && line.starts_with("stator: ")) || is_crash_line(line)) {
      text.append(model::redacted(line)).append("\n");
    } else if (text != omission && !text.ends_with("\n" + omission)) {
      text.append(omission);
    }
  }
  return text;
}

}  // namespace stator::server
