// Asks each node for its list, and merges the lists by time.
#include "cli/admin/requests_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <thread>
#include <utility>

#include "api/access/policy/timestamps.h"
#include "api/json_fields.h"
#include "cli/cluster/remote/admin_ports.h"
#include "model/text.h"
#include "server/output/columns.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr std::chrono::seconds kRequestListTimeout{5};
constexpr std::chrono::milliseconds kRequestListInterval{500};
constexpr size_t kRequestColumnsInTerminal = 6;
constexpr uint64_t kDividedRequestMicros = 100'000;  // a terminal shows the phases of requests that took this long

struct ListedRequest {
  uint64_t time_ms = 0;
  std::vector<std::string> cells;
  std::string json;
  std::string details;  // indented lines
  std::string ids;      // in lower case, one on each line
};

struct RequestSource {
  AdminPort port;
  std::string instance = {};  // empty until the node has responded
  uint64_t last_number = 0;
  bool failing = false;
};

// All columns need over 200 characters, so a terminal gets the last ones as lines below the row.
bool has_narrow_request_rows() { return isatty(STDOUT_FILENO) != 0; }

// X-Ray writes a trace's id as 1-XXXXXXXX-YYYY..., and OpenTelemetry as the same 32 digits in one piece. A user may have either
// form, whichever header the client sent. Returns both, if `header` has the id after `prefix`.
std::string trace_id_forms(std::string_view header, std::string_view prefix) {
  constexpr size_t kDigits = 32, kTimeDigits = 8;
  const size_t at = header.find(prefix);
  if (at == std::string_view::npos) return {};
  std::string id(header.substr(at + prefix.size(), kDigits + 1));
  std::erase(id, '-');
  if (id.size() != kDigits) return {};
  return id + "\nroot=1-" + id.substr(0, kTimeDigits) + "-" + id.substr(kTimeDigits) + "\n";
}

ListedRequest read_listed_request(const api::json::Value& record) {
  const auto number = [&](std::string_view name) { return api::json::number_field(record, name).value_or(0); };
  const auto text = [&](std::string_view name) {
    const std::string value = api::json::text_field(record, name).value_or("");
    return value.empty() ? "-" : value;
  };
  const auto millis = [&](std::string_view name) { return std::to_string((number(name) + 500) / 1000) + " ms"; };
  const auto id = [&](std::string_view name) {
    const auto value = api::json::number_field(record, name);
    return value ? std::to_string(*value) : "-";
  };
  const std::string error = text("error") + (text("cause") == "-" ? "" : " (" + text("cause") + ")");
  std::string details;
  const auto add = [&](const std::string& name, const std::string& value) {
    if (value != "-") details += "  " + printable(name + ": " + value) + "\n";
  };
  add("Message", text("message"));
  for (const api::json::Value& field : api::json::objects_field(record, "fields"))
    add(api::json::text_field(field, "name").value_or(""), api::json::text_field(field, "text").value_or(""));
  if (number("injected_us") != 0) add("Delay from `stator fault`", millis("injected_us"));
  if (has_narrow_request_rows()) {
    if (text("reason") != text("message")) add("Reason", text("reason"));
    add("Index", text("index"));
    if (id("read_items") != "-") add("Items", id("read_items") + " read, " + id("returned_items") + " returned");
    if (number("total_us") >= kDividedRequestMicros)
      add("Time", fmt::format("queue {}, forwarding {}, replication {}, disk {}", millis("queue_us"), millis("forwarding_us"),
                              millis("replication_us"), millis("disk_us")));
    add("Client", text("client"));
    add("Partition", id("partition") + (id("served_by") == "-" ? "" : " on node " + id("served_by")));
    add("User", text("user"));
    add("Request id", text("id"));
    add("Invocation id", text("invocation_id"));
    add("X-Amzn-Trace-Id", text("amzn_trace_id"));
    add("traceparent", text("traceparent"));
  }
  std::string ids;
  for (const char* name : {"id", "invocation_id", "amzn_trace_id", "traceparent"})
    ids += model::lower_case(api::json::text_field(record, name).value_or("")) + "\n";
  ids += trace_id_forms(model::lower_case(text("amzn_trace_id")), "root=1-");
  ids += trace_id_forms(model::lower_case(text("traceparent")), "-");
  return {number("time_ms"),
          {policy::iso_time(static_cast<int64_t>(number("time_ms") / 1000)), std::to_string(number("node")), text("operation"),
           text("table"), error, millis("total_us"), millis("queue_us"), millis("forwarding_us"), millis("replication_us"),
           millis("disk_us"), text("user"), text("id"), text("client"), id("partition"), id("served_by"), text("index"),
           id("read_items"), id("returned_items"), text("reason")},
          simdjson::minify(record),
          std::move(details),
          std::move(ids)};
}

// Appends the node's requests that have not been read yet.
model::Result<void, std::string> read_new_requests(RequestSource& source, const std::string& token,
                                                   std::vector<ListedRequest>& out) {
  const std::string path = "/requests?since=" + std::to_string(source.last_number);
  const AdminRequest request{path, token};
  const auto response = call_admin_port(source.port, request, kRequestListTimeout);
  if (!response) return model::Failure(response.error());
  if (response->status == 404) return model::Failure(source.port.url + " runs a version that lists no requests: upgrade it");
  if (response->status != 200) return model::Failure(admin_refusal(source.port, request, *response));
  api::json::Parser parser;
  const auto list = parser.parse(response->body);
  const auto instance = list ? api::json::text_field(*list, "instance") : std::nullopt;
  if (!instance) return model::Failure(source.port.url + " sent a list of requests that this version cannot read");
  const bool continues = std::exchange(source.instance, *instance) == *instance;
  // A node that has restarted numbers its requests from 1 again, so the next round asks for all of them.
  if (!continues && std::exchange(source.last_number, 0) != 0) return {};
  uint64_t missed = 0;
  for (const api::json::Value& record : api::json::objects_field(*list, "requests")) {
    const uint64_t number = api::json::number_field(record, "number").value_or(0);
    missed += number - std::exchange(source.last_number, number) - 1;
    out.push_back(read_listed_request(record));
  }
  if (continues && missed != 0)
    print_error(std::to_string(missed) + " requests left the list of " + source.port.url + " before they could be shown");
  return {};
}

// Returns the requests that have `id` as a part of an id. Reports each node once when it stops responding.
std::vector<ListedRequest> read_requests_of_all(std::vector<RequestSource>& sources, const std::string& token,
                                                const std::string& id) {
  std::vector<ListedRequest> requests;
  for (RequestSource& source : sources) {
    const auto read = read_new_requests(source, token, requests);
    if (!read && !source.failing) print_error((sources.size() > 1 ? "a node's requests are missing: " : "") + read.error());
    source.failing = !read;
  }
  std::erase_if(requests, [part = model::lower_case(id)](const auto& one) { return one.ids.find(part) == std::string::npos; });
  std::ranges::stable_sort(requests, {}, &ListedRequest::time_ms);
  return requests;
}

// Columns only grow, so that rows which are printed later stay below their headings.
class RequestTable {
 public:
  RequestTable() {
    if (has_narrow_request_rows()) headings_.resize(kRequestColumnsInTerminal);
  }

  std::string text(const std::vector<ListedRequest>& requests) {
    if (requests.empty()) return {};
    std::vector<std::vector<std::string>> rows(1);
    bool grown = false;
    for (const ListedRequest& request : requests) {
      rows.emplace_back(request.cells).resize(headings_.size());
      for (size_t i = 0; i + 1 < headings_.size(); ++i) {
        if (request.cells[i].size() <= headings_[i].size()) continue;
        headings_[i].resize(request.cells[i].size(), ' ');
        grown = true;
      }
    }
    rows.front() = headings_;
    const std::string table = columns(rows);
    const auto lines = model::split(table, '\n');
    std::string text = grown ? std::string(lines.front()) + "\n" : "";
    for (size_t i = 0; i < requests.size(); ++i) text.append(lines.at(i + 1)).append("\n").append(requests[i].details);
    return text;
  }

 private:
  std::vector<std::string> headings_{"TIME",       "NODE",        "OPERATION", "TABLE",    "ERROR",      "TOTAL",  "QUEUE",
                                     "FORWARDING", "REPLICATION", "DISK",      "USER",     "REQUEST ID", "CLIENT", "PARTITION",
                                     "SERVED BY",  "INDEX",       "READ",      "RETURNED", "REASON"};
};

int print_requests_once(const std::vector<ListedRequest>& requests, const RequestsCommand& command) {
  if (!command.json) {
    const char* none = command.id.empty() ? "No slow or failed requests.\n" : "No recent slow or failed request has this id.\n";
    std::fputs(requests.empty() ? none : RequestTable().text(requests).c_str(), stdout);
    return 0;
  }
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("requests").begin_array();
  for (const ListedRequest& request : requests) out.raw(request.json);
  out.end_array().end_object();
  return print_json(text);
}

}  // namespace

int show_requests(const RequestsCommand& command) {
  const auto admin = find_database_ports(command.admin);
  if (!admin) return print_error(admin.error());
  const auto ports = ports_of_all_nodes(*admin);
  if (!ports) return print_error(ports.error());
  std::vector<RequestSource> sources;
  for (const AdminPort& port : *ports) sources.push_back({port});
  std::vector<ListedRequest> requests = read_requests_of_all(sources, admin->token, command.id);
  if (std::ranges::all_of(sources, &RequestSource::failing)) return 1;
  if (!command.follow) return print_requests_once(requests, command);
  for (RequestTable table;; requests = read_requests_of_all(sources, admin->token, command.id)) {
    if (command.json) {
      for (const ListedRequest& request : requests) print_json(request.json);
    } else {
      std::fputs(table.text(requests).c_str(), stdout);
    }
    if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) return print_error("the output cannot be written");
    std::this_thread::sleep_for(kRequestListInterval);
  }
}

}  // namespace stator::cli
