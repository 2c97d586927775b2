// A message that may quote users' data or another program's output needs a row in kQuotingMessages.
#include "server/serve/redaction.h"

#include <algorithm>
#include <array>

#include "api/json.h"
#include "model/text.h"

namespace stator::server {
namespace {

constexpr std::string_view kRedacted = "[redacted]";

struct QuotingMessage {
  std::string_view start;
  std::string_view last_kept;  // what follows its first occurrence after `start` is removed
};

constexpr std::array kQuotingMessages{
    QuotingMessage{"init: ", ""},                // rows of seed files, and parameters of templates
    QuotingMessage{"trigger ", ": "},            // what a handler has printed or responded, and its URL
    QuotingMessage{"kinesis/", ": "},            // the service's errors may repeat a signed request
    QuotingMessage{"archive: import ", ": "},    // lines of the input
    QuotingMessage{"archive: bulk put ", ": "},  // lines of the input
    QuotingMessage{"a web page ", "page="},      // a site that the user has visited
    QuotingMessage{"access refused key=", ""},   // people give their secret key in place of its id
};

// Returns where the server's own message begins. Other lines are events of the audit log, or the output of a key's command.
size_t start_of_message(std::string_view line) {
  constexpr std::string_view kFatal = "stator: ";
  if (line.starts_with(kFatal)) return kFatal.size();
  const bool is_crash = line.find(": assertion failed: ") != std::string_view::npos || line.starts_with("terminate called ") ||
                        line.starts_with("  what():");
  // The logger writes "2027-01-05T06:36:26.123+00:00 info message". Other programs' lines begin with a time too.
  constexpr std::string_view kTime = "0000-00-00T00:00:00.000+00:00 ";
  const auto fits = [](char pattern, char byte) {
    return pattern == '0' ? model::is_digit(byte) : pattern == byte || (pattern == '+' && byte == '-');
  };
  if (!std::ranges::equal(kTime, line.substr(0, kTime.size()), fits))
    return is_crash && !line.starts_with('{') ? 0 : std::string_view::npos;
  for (const std::string_view level : {"trace ", "debug ", "info ", "warning ", "error ", "critical "}) {
    if (line.substr(kTime.size()).starts_with(level)) return kTime.size() + level.size();
  }
  return std::string_view::npos;
}

// Returns how many bytes of the line may be shown.
size_t shareable_bytes(std::string_view line) {
  const size_t message = start_of_message(line);
  if (message == std::string_view::npos) return 0;
  for (const auto& [start, last_kept] : kQuotingMessages) {
    if (!line.substr(message).starts_with(start)) continue;
    const size_t found = line.find(last_kept, message + start.size());
    if (found != std::string_view::npos) return found + last_kept.size();
  }
  return line.size();
}

}  // namespace

std::string redacted_settings(std::string_view build, const SettingValues& settings) {
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("build").string(build).key("settings").begin_object();
  for (const auto& [name, value] : settings) {
    const Setting* setting = find_setting(name);  // null if a later release has stored it
    out.key(name).string(setting == nullptr || setting->traits.may_hold_secret ? kRedacted : value);
  }
  out.end_object().end_object();
  return text;
}

std::string redacted_log(std::string_view log) {
  std::string text;
  for (const std::string_view line : model::split(log, '\n')) {
    if (line.empty()) continue;
    const size_t kept = shareable_bytes(line);
    if (kept == 0 && text.ends_with("\n[redacted]\n")) continue;  // one mark for the whole banner
    text.append(line.substr(0, kept)).append(kept < line.size() ? kRedacted : "").append("\n");
  }
  return text;
}

}  // namespace stator::server
