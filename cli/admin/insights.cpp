// One node says who the others are; each is asked for its counts.
#include "cli/admin/insights.h"

#include <cstdio>
#include <memory>

#include "api/json_fields.h"
#include "api/percent_encoding.h"
#include "cli/admin/insights_view.h"
#include "cli/cluster/remote/admin_ports.h"
#include "cli/server_names.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr std::chrono::seconds kInsightsTimeout{5};

// The body of a 200. The error is the server's own message where it has one.
}  // namespace

int show_insights(const InsightsCommand& command) {
  const auto admin = find_admin_ports(command.admin);
  if (!admin) return print_error(admin.error());
  const auto nodes = ports_of_all_nodes(*admin);
  if (!nodes) return print_error(nodes.error());
  std::string path = "/insights?table=" + api::percent_encoded(command.table);
  if (!command.index.empty()) path += "&index=" + api::percent_encoded(command.index);
  InsightsView view;
  size_t answered = 0;
  std::string why;
  for (const AdminPort& node : *nodes) {
    const auto counts = ask_admin_port(node, {path, admin->token}, kInsightsTimeout);
    if (counts && view.add(*counts)) {
      ++answered;
    } else {
      why = counts ? node.url + " gives an answer that this version cannot read" : counts.error();
    }
  }
  if (answered == 0) return print_error(why);
  if (answered < nodes->size())
    print_error(std::to_string(nodes->size() - answered) + " of " + std::to_string(nodes->size()) +
                " nodes are missing here: " + why);
  std::fputs((command.json ? printable_json(view.json(command.top)) : view.text(command.top)).c_str(), stdout);
  return 0;
}

}  // namespace stator::cli
