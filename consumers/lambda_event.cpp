// Oversized records, function errors and failure reports.
#include "consumers/lambda_event.h"

#include <algorithm>

#include "api/json_fields.h"
#include "model/outside_text.h"
#include "model/text.h"

namespace stator::consumers {
namespace {

constexpr std::string_view kFailuresMember = "batchItemFailures";

std::string_view without_blanks(std::string_view text) { return model::trimmed(text, " \t\r\n"); }

// A function's own words go into logs and onto terminals: no control characters, and a bounded number of whole characters.
std::string as_one_line(std::string text) {
  size_t end = std::min<size_t>(text.size(), 512);
  while (end != text.size() && end != 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  text.resize(end);
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return text;
}

// False if the report is malformed.
bool add_failures(const api::json::Value& report, std::vector<std::string>& failed) {
  const auto list = api::json::member(report, kFailuresMember);
  if (!list) return true;
  if (!list->is_array()) return false;
  for (const api::json::Value& entry : api::json::array_of(*list)) {
    auto number = entry.is_object() ? api::json::text_field(entry, "itemIdentifier") : std::nullopt;
    if (!number || number->empty()) return false;
    failed.push_back(std::move(*number));
  }
  return true;
}

}  // namespace

std::string without_old_image(const api::json::Value& record) {
  std::string json;
  api::json::Writer out(json);
  out.begin_object();
  for (const auto& [name, value] : api::json::object_of(record)) {
    out.key(name);
    if (name != "dynamodb" || !value.is_object()) {
      out.raw(simdjson::minify(value));
      continue;
    }
    out.begin_object();
    for (const auto& [inner, part] : api::json::object_of(value)) {
      if (inner != "OldImage") out.key(inner).raw(simdjson::minify(part));
    }
    out.end_object();
  }
  out.end_object();
  return json;
}

std::optional<std::string> webhook_failure(const net::HttpReply& reply) {
  api::json::Parser parser;
  const auto body = parser.parse(reply.body);
  const auto type = body.ok() ? api::json::text_field(*body, "errorType") : std::nullopt;
  const auto message = body.ok() ? api::json::text_field(*body, "errorMessage") : std::nullopt;
  // The Invoke API sets the header. The runtime interface emulator does not: it answers with status 200 and the runtime's error,
  // or with a line of text after a timeout.
  const auto function_error = [&] {
    return model::outside_error(as_one_line(type.value_or("")), as_one_line(message.value_or("")), "the function failed");
  };
  if ((type && message) || reply.header("x-amz-function-error")) return function_error();
  if (reply.status < 200 || reply.status >= 300) return "the webhook answers with status " + std::to_string(reply.status);
  constexpr std::string_view kTimedOut = "Task timed out after ";
  if (without_blanks(reply.body).starts_with(kTimedOut) || (message && message->find(kTimedOut) != std::string::npos))
    return "the function timed out";
  // Some runtimes leave out the type of an error, or its message.
  if ((type || message) && api::json::member(*body, "stackTrace")) return function_error();
  return std::nullopt;
}

model::Result<std::vector<std::string>, std::string> read_failure_report(std::string_view text, bool among_logs) {
  const auto unreadable = [] {
    return model::Failure(std::string(R"(the failure report cannot be read; a success is empty, or {"batchItemFailures":[]})"));
  };
  std::vector<std::string> failed;
  text = without_blanks(text);
  if (text.empty() || text == "null") return failed;
  api::json::Parser parser;
  if (const auto whole = parser.parse(text); whole.ok()) {
    if (!add_failures(*whole, failed)) return unreadable();
    return failed;
  }
  bool reported = false;
  while (among_logs && !text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.find(kFailuresMember) == std::string_view::npos) continue;
    const auto report = parser.parse(line);
    if (!report.ok() || !add_failures(*report, failed)) return unreadable();
    reported |= api::json::object_of(*report)[kFailuresMember].error() == simdjson::SUCCESS;
  }
  if (!reported) return unreadable();
  return failed;
}

}  // namespace stator::consumers
