// A node that is down is skipped with a note: faults are for tests that also kill nodes.
#include "cli/admin/fault_command.h"

#include <cstdio>
#include <map>

#include "api/json_fields.h"
#include "cli/cluster/remote/admin_ports.h"
#include "cli/server_names.h"
#include "monitoring/log.h"
#include "server/output/columns.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr std::chrono::seconds kFaultCallTimeout{5};

struct ListedFault {
  std::string members;  // as JSON, but for the id and the counts
  uint64_t injected = 0;
  uint64_t nodes = 0;
};

int print_faults(const std::vector<std::string>& answers, bool json) {
  std::map<std::pair<uint64_t, std::string>, ListedFault> faults;  // by id and description
  api::json::Parser parser;
  for (const std::string& answer : answers) {
    const auto body = parser.parse(answer);
    if (!body) return print_error("fault: the answer of the admin port is not JSON");
    for (const api::json::Value& one : api::json::objects_field(*body, "faults")) {
      ListedFault& listed =
          faults[{api::json::number_field(one, "id").value_or(0), api::json::text_field(one, "description").value_or("")}];
      listed.injected += api::json::number_field(one, "injected").value_or(0);
      if (listed.nodes++ != 0) continue;
      api::json::Writer out(listed.members);
      for (const auto member : api::json::object_of(one)) {
        if (member.key != "injected") out.key(member.key).raw(simdjson::minify(member.value));
      }
    }
  }
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("faults").begin_array();
  std::vector<std::vector<std::string>> rows{{"ID", "FAULT", "INJECTED", "NODES"}};
  for (const auto& [name, fault] : faults) {
    out.raw(fmt::format(R"({{{},"injected":{},"nodes":{}}})", fault.members, fault.injected, fault.nodes));
    rows.push_back({std::to_string(name.first), name.second, std::to_string(fault.injected), std::to_string(fault.nodes)});
  }
  out.end_array().end_object();
  if (json) return print_json(text);
  std::fputs(faults.empty() ? "no faults\n" : columns(rows).c_str(), stdout);
  return 0;
}

int print_fault_change(const FaultCommand& command, const std::string& answer) {
  if (command.json) return print_json(answer);
  api::json::Parser parser;
  const auto body = parser.parse(answer);
  if (!body) return print_error("fault: the answer of the admin port is not JSON");
  const auto number = [&](const char* name) { return api::json::number_field(*body, name).value_or(0); };
  const std::string description = printable(api::json::text_field(*body, "description").value_or(""));
  std::puts((command.verb == FaultVerb::kAdd ? fmt::format("fault {}: {}", number("id"), description)
                                             : fmt::format("faults cleared: {}", number("cleared")))
                .c_str());
  return 0;
}

void warn_about_added_fault(const std::vector<std::string>& answers) {
  api::json::Parser parser;
  std::string warning;
  bool all_warn = true;  // one node may not have received a new table yet
  bool per_node = false;
  for (const std::string& answer : answers) {
    const auto body = parser.parse(answer);
    if (!body) return;
    warning = api::json::text_field(*body, "warning").value_or("");
    all_warn = all_warn && !warning.empty();
    per_node = api::json::member(*body, "count") || api::json::text_field(*body, "kind") == "slow-status";
  }
  if (all_warn) print_error("fault: warning: " + warning);
  if (per_node && answers.size() > 1)
    print_error("fault: warning: each node applies this fault to its own requests; for exact results, use one node's port");
}

// An endpoint leads to one node, and the cluster's shared endpoint to another one each time.
void warn_about_other_nodes(const AdminPorts& admin) {
  const AdminPort& asked = admin.ports.front();
  if (asked.node || asked.named) return;
  if (const auto nodes = ports_of_all_nodes(admin); nodes && nodes->size() > 1)
    print_error("fault: warning: this concerns only the node at " + asked.url + "; for all nodes, give --data-dir or --admin");
}

}  // namespace

int run_fault(const FaultCommand& command) {
  const auto found = find_database_ports(command.admin);
  if (!found) return print_error("fault: " + found.error());
  const AdminRequest request{command.verb == FaultVerb::kClear ? "/faults/clear" : "/faults", found->token, command.body};
  std::vector<std::string> answers;
  for (const AdminPort& port : found->ports) {
    auto answer = call_admin_port(port, request, kFaultCallTimeout);
    if (answer && answer->status == 200) {
      answers.push_back(std::move(answer->body));
    } else {
      print_error("fault: " + (answer ? admin_refusal(port, request, *answer) : answer.error()));
    }
  }
  if (answers.empty()) return 1;
  warn_about_other_nodes(*found);
  if (command.verb == FaultVerb::kAdd) warn_about_added_fault(answers);
  return command.verb == FaultVerb::kList ? print_faults(answers, command.json) : print_fault_change(command, answers.front());
}

}  // namespace stator::cli
