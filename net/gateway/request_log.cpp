// Records of requests as lines of the log and as JSON.
#include "net/gateway/request_log.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "api/json.h"
#include "monitoring/log.h"
#include "os/wall_clock.h"

namespace stator::net {
namespace {

// In the order of model::RequestPhase.
constexpr std::array<std::string_view, 4> kReportedPhases{"queue", "forwarding", "replication", "disk"};

std::array<std::pair<std::string_view, std::string_view>, 6> texts_of_record(const RequestRecord& record) {
  return {{{"id", record.id},
           {"operation", record.operation},
           {"table", record.table},
           {"user", record.user},
           {"error", record.error},
           {"cause", model::kShedReasonNames[static_cast<size_t>(record.times.shed)]}}};
}

std::array<std::pair<std::string_view, std::string_view>, 3> client_ids_of_record(const RequestRecord& record) {
  return {
      {{"invocation_id", record.invocation_id}, {"amzn_trace_id", record.amzn_trace_id}, {"traceparent", record.traceparent}}};
}

// The text is logged between quotes, which it must not end.
void sanitize_recorded_text(std::string& text) {
  constexpr size_t kBytesMax = 300;
  if (text.size() > kBytesMax) text = text.substr(0, kBytesMax) + "...";
  std::ranges::replace_if(text, [](unsigned char byte) { return byte < ' ' || byte > '~' || byte == '"'; }, '?');
}

// Clients choose these names, which must not begin another field or line of the log.
void sanitize_recorded_name(std::string& name) {
  sanitize_recorded_text(name);
  std::ranges::replace(name, ' ', '?');
}

void log_request_record(const RequestRecord& record, bool slow) {
  std::string line = slow ? "slow request" : "request";
  if (record.failed) line = "failed request";
  for (const auto& [name, text] : texts_of_record(record)) {
    if (!text.empty()) line += fmt::format(" {}={}", name, text);
  }
  line += fmt::format(" status={} total_ms={:.1f}", record.status, static_cast<double>(record.total.count()) / 1e3);
  for (size_t i = 0; i < kReportedPhases.size(); ++i)
    line += fmt::format(" {}_ms={:.1f}", kReportedPhases[i], record.times.micros[i] / 1e3);
  if (!record.client.empty()) line += " client=" + record.client;
  if (record.place) line += fmt::format(" partition={}", record.place->partition);
  if (record.place && record.place->node != 0) line += fmt::format(" served_by={}", record.place->node);
  for (const auto& [name, text] : client_ids_of_record(record)) {
    if (!text.empty()) line += fmt::format(" {}={}", name, text);
  }
  // The index of a failed request may be any text of the client.
  if (!record.failed && !record.index.empty()) line += " index=" + record.index;
  if (record.items) line += fmt::format(" read_items={} returned_items={}", record.items->read, record.items->returned);
  if (!record.reason.empty()) line += " reason=\"" + record.reason + '"';
  spdlog::info("{}", line);
}

void write_request_details(const RequestDetails& details, api::json::Writer& out) {
  if (!details.message.empty()) out.key("message").string(details.message);
  if (details.fields.empty()) return;
  out.key("fields").begin_array();
  for (const auto& [name, text] : details.fields)
    out.begin_object().key("name").string(name).key("text").string(text).end_object();
  out.end_array();
}

}  // namespace

RequestLog::RequestLog(std::string_view mode, std::chrono::milliseconds slow, std::string instance)
    : all_(mode == "all"), writes_lines_(mode != "off"), slow_(slow), instance_(std::move(instance)) {}

void RequestLog::add(RequestRecord record, os::WorkClock::time_point now) {
  const auto busy = record.total - std::chrono::microseconds(record.times.micros_in(model::RequestPhase::kIdle));
  if (!wants(record.failed, busy)) return;
  const bool slow = busy >= slow_;
  for (std::string* name :
       {&record.table, &record.index, &record.user, &record.invocation_id, &record.amzn_trace_id, &record.traceparent})
    sanitize_recorded_name(*name);
  sanitize_recorded_text(record.reason);
  tick(now);
  {
    const os::MutexLock lock(mutex_);
    Kind& kind = kinds_[slow || record.status >= 500 ? 0 : 1];
    if (kind.entries.size() == kRecordsMax) kind.entries.pop_front();
    kind.entries.push_back({++last_number_, static_cast<int64_t>(os::system_clock_micros() / 1000), record});
    if (!writes_lines_) return;
    ++kind.lines;
    if (!all_ && kind.lines > kLinesMax) {
      ++omitted_lines_;
      return;
    }
  }
  log_request_record(record, slow);
}

void RequestLog::tick(os::WorkClock::time_point now) {
  uint64_t omitted = 0;
  {
    const os::MutexLock lock(mutex_);
    if (now < interval_end_) return;
    interval_end_ = now + kLinesInterval;
    for (Kind& kind : kinds_) kind.lines = 0;
    omitted = std::exchange(omitted_lines_, 0);
  }
  if (omitted != 0) spdlog::info("{} more slow or failed requests were not logged; `stator requests` lists the latest", omitted);
}

std::string RequestLog::json(uint64_t node, uint64_t since) const {
  std::vector<Entry> entries;
  {
    const os::MutexLock lock(mutex_);
    for (const Kind& kind : kinds_)
      std::ranges::copy_if(kind.entries, std::back_inserter(entries), [since](const Entry& one) { return one.number > since; });
  }
  std::ranges::sort(entries, {}, &Entry::number);
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("instance").string(instance_).key("requests").begin_array();
  for (const auto& [number, time_ms, record] : entries) {
    out.begin_object().key("node").integer(static_cast<int64_t>(node)).key("number").integer(static_cast<int64_t>(number));
    out.key("time_ms").integer(time_ms);
    for (const auto& [name, value] : texts_of_record(record)) out.key(name).string(value);
    out.key("status").integer(record.status).key("total_us").integer(record.total.count());
    for (size_t i = 0; i < kReportedPhases.size(); ++i)
      out.key(std::string(kReportedPhases[i]) + "_us").integer(record.times.micros[i]);
    if (record.injected_micros != 0) out.key("injected_us").integer(record.injected_micros);
    out.key("client").string(record.client);
    if (record.place) out.key("partition").integer(static_cast<int64_t>(record.place->partition));
    if (record.place && record.place->node != 0) out.key("served_by").integer(static_cast<int64_t>(record.place->node));
    for (const auto& [name, value] : client_ids_of_record(record)) out.key(name).string(value);
    if (!record.index.empty()) out.key("index").string(record.index);
    if (record.items) {
      out.key("read_items").integer(static_cast<int64_t>(record.items->read));
      out.key("returned_items").integer(static_cast<int64_t>(record.items->returned));
    }
    out.key("reason").string(record.reason);
    write_request_details(record.details, out);
    out.end_object();
  }
  out.end_array().end_object();
  return text;
}

}  // namespace stator::net
