// A client of Server-Sent Events: blocking, one connection after the other.
#include "cli/streams/stream_tail.h"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <optional>
#include <thread>
#include <utility>

#include "api/json.h"
#include "api/json_fields.h"
#include "api/percent_encoding.h"
#include "api/service_error.h"
#include "cli/client/server.h"
#include "cli/server_names.h"
#include "consumers/nested_object.h"
#include "model/backoff.h"
#include "net/client/http_lines.h"
#include "net/client/request_signer.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr std::chrono::seconds kSilenceMax{40};  // the server says something every 15
constexpr std::chrono::seconds kConnectTime{10};
constexpr std::chrono::milliseconds kPauseMin{100}, kPauseMax{2'000};

std::string values_of(const std::optional<api::json::Value>& item) {
  if (!item) return "-";
  return std::string(simdjson::minify(*item));
}

// "06:12:30 MODIFY {"pk":{"S":"a"}}" and the images, each in its line.
std::string pretty(const std::string& data) {
  api::json::Parser parser;
  const auto record = parser.parse(data);
  if (!record.ok()) return data + "\n";
  const auto change = consumers::nested_object(*record, "dynamodb");
  const auto name = api::json::text_field(*record, "eventName");
  if (!change || !name) return data + "\n";
  int64_t seconds = 0;
  const auto at = api::json::member(*change, "ApproximateCreationDateTime");
  if (!at || at->get_int64().get(seconds) != simdjson::SUCCESS) seconds = 0;
  const time_t time = seconds;
  std::tm parts{};
  localtime_r(&time, &parts);
  char clock[16];
  std::strftime(clock, sizeof clock, "%H:%M:%S", &parts);
  std::string out = std::string(clock) + " " + *name + " " + values_of(api::json::member(*change, "Keys")) + "\n";
  for (const auto& [member, mark] : {std::pair("OldImage", "  - "), std::pair("NewImage", "  + ")}) {
    if (const auto image = api::json::member(*change, member)) out += mark + values_of(image) + "\n";
  }
  return out;
}

// `fallback`: for a body that is no error of the API, such as a proxy's page.
void print_tail_error(const std::string& body, const std::string& fallback) {
  const auto error = api::read_service_error(body);
  print_error(error && !error->message.empty() ? error->message : fallback);
}

enum class End : uint8_t { kLost, kOver, kRefused, kUnread };

// One connection. `from` is where it begins, and then where the next one goes on.
// `why`: it could not be reached.
End follow(const StreamCommand& command, const Server& server, const net::HttpEndpoint& endpoint, std::string& from,
           bool& received, std::string& why) {
  net::HttpLines answer(endpoint, server.trust);
  const std::string path = "/streams/" + api::percent_encoded(command.table);
  const auto with_keys = server.signer();
  const auto wait_for_keys = [&] {
    why = with_keys.error();
    return End::kLost;
  };
  const auto signer = with_keys ? *with_keys : server.placeholder_signer();
  if (!signer) return wait_for_keys();
  const auto headers = signer->sign(
      endpoint, {.method = "GET", .path = path, .query = {{"from", from}}, .headers = {{"accept", "text/event-stream"}}}, {});
  const auto status = answer.get(path + "?from=" + api::percent_encoded(from), headers, kConnectTime, kSilenceMax);
  if (!status.ok() || *status != 200) {
    why = status.ok() ? "status " + std::to_string(*status) : status.error();
    if (answer.fault() == net::HttpFault::kUntrusted) why += connection_advice(answer.fault(), why);
    if (!status.ok() || *status >= 500 || *status == 408 || *status == 429) return End::kLost;
    const std::string body = answer.rest(kSilenceMax);
    if (!with_keys && refuses_access_key(body)) return wait_for_keys();
    print_tail_error(body, "the server answers with " + why);
    if (!server.credentials_problem.empty()) print_tail_error({}, server.credentials_problem);
    return End::kRefused;
  }
  std::string id = from, data, event;
  while (const auto line = answer.line(kSilenceMax)) {
    received = true;
    if (line->starts_with("id: ")) id = line->substr(4);
    if (line->starts_with("data: ")) data = line->substr(6);
    if (line->starts_with("event: ")) event = line->substr(7);
    if (!line->empty()) continue;
    if (event == "trimmed") {
      std::fprintf(stderr, "stator: records older than the stream's retention are gone: continuing with the oldest one\n");
    } else if (event == "end") {
      return End::kOver;
    } else if (event == "error") {
      print_tail_error(data, "the server ended the tail");
      return End::kRefused;
    } else if (event.empty() && !data.empty()) {
      const std::string text = printable_json(command.pretty ? pretty(data) : data + "\n");
      if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size() || std::fflush(stdout) != 0) return End::kUnread;
    }
    from = id;  // also of a block without a record
    data.clear();
    event.clear();
  }
  return End::kLost;
}

}  // namespace

int tail_stream(const StreamCommand& command, const Server& server) {
  std::string from = command.from;
  constexpr model::Backoff<> kPauses(kPauseMin, kPauseMax);
  bool ever_received = false;
  size_t failed_turns = 0;  // in a row
  for (size_t turn = 0;; ++turn) {
    bool received = false;
    std::string why;
    switch (follow(command, server, server.endpoints[turn % server.endpoints.size()], from, received, why)) {
      case End::kOver:
      case End::kUnread:
        return 0;
      case End::kRefused:
        return 1;
      case End::kLost:
        break;
    }
    ever_received = ever_received || received;
    if (turn + 1 == server.endpoints.size() && !ever_received)
      print_error("nobody answers at " + server.endpoints.back().host_header() + " yet" + (why.empty() ? "" : ": " + why));
    failed_turns = received ? 0 : failed_turns + 1;
    if (ever_received && failed_turns == server.endpoints.size()) print_error("the tail is interrupted, and waits: " + why);
    std::this_thread::sleep_for(kPauses.after(failed_turns));
  }
}

}  // namespace stator::cli
