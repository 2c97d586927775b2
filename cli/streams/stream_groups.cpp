// A line for each group.
#include "cli/streams/stream_groups.h"

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "api/json.h"
#include "cli/client/columns.h"
#include "cli/client/service_client.h"
#include "cli/client/terminal.h"
#include "consumers/group_metrics.h"
#include "consumers/trigger_rules.h"

namespace stator::cli {
namespace {

// "12 s", "3 min", "5 h"
std::string duration(double seconds) {
  const auto whole = static_cast<uint64_t>(std::max(seconds, 0.0));
  if (whole < 120) return std::to_string(whole) + " s";
  return whole < 7'200 ? std::to_string(whole / 60) + " min" : std::to_string(whole / 3'600) + " h";
}

std::string problem_of(const consumers::GroupHealth& group) {
  if (!group.unreadable.empty()) return group.unreadable;
  if (group.problem.empty()) return "-";
  const auto now = std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch());
  return group.problem + " (" + duration(static_cast<double>(now.count()) - static_cast<double>(group.problem_at)) + " ago)";
}

}  // namespace

std::string groups_text(const std::vector<consumers::GroupHealth>& groups) {
  std::vector<std::vector<std::string>> rows = {
      {"GROUP", "TABLE", "MEMBERS", "BEHIND", "LAG", "FAILURES", "GIVEN UP", "GAPS", "KIND", "LAST ERROR"}};
  for (const consumers::GroupHealth& group : groups) {
    rows.push_back({consumers::shown_group(group.group), group.table, std::to_string(group.members),
                    std::to_string(group.behind) + (group.more ? "+" : ""), duration(group.lag_seconds),
                    std::to_string(group.failures), std::to_string(group.given_up), std::to_string(group.gaps),
                    std::string(consumers::group_kind(group.group)), problem_of(group)});
  }
  return columns(rows);
}

std::string groups_json(const std::vector<consumers::GroupHealth>& groups) {
  std::string text;
  api::json::Writer out(text);
  out.begin_array();
  for (const consumers::GroupHealth& group : groups) {
    out.begin_object().key("group").string(consumers::shown_group(group.group)).key("table").string(group.table);
    out.key("kind").string(consumers::group_kind(group.group));
    out.key("members").integer(static_cast<int64_t>(group.members));
    out.key("behind").integer(static_cast<int64_t>(group.behind)).key("lag_seconds").number(group.lag_seconds);
    out.key("failures").integer(static_cast<int64_t>(group.failures));
    out.key("given_up").integer(static_cast<int64_t>(group.given_up));
    out.key("gaps").integer(static_cast<int64_t>(group.gaps));
    out.key("last_error").string(group.unreadable.empty() ? group.problem : group.unreadable);
    out.key("last_error_at").integer(static_cast<int64_t>(group.problem_at)).end_object();
  }
  out.end_array();
  return printable_json(text) + "\n";
}

int show_groups(const StreamCommand& command, const Server& server) {
  ServiceClient client(server);
  const auto groups = consumers::read_groups(client, command.table);
  if (!groups.ok()) {
    return print_error(groups.error().message);
  }
  std::fputs((command.pretty ? groups_text(*groups) : groups_json(*groups)).c_str(), stdout);
  return 0;
}

}  // namespace stator::cli
