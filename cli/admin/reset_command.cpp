// One node resets the tables of the whole cluster. Each node keeps its own faults, so the others are asked to clear theirs.
#include "cli/admin/reset_command.h"

#include <cstdio>

#include "api/imports/problem.h"
#include "api/json_fields.h"
#include "cli/admin/reset_target.h"
#include "cli/cluster/remote/admin_ports.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr std::chrono::minutes kResetTimeout{10};  // the answer comes when all data files are loaded
constexpr std::chrono::seconds kResetCallTimeout{5};

}  // namespace

int run_reset(const ResetCommand& command) {
  const auto found = find_reset_target(command.admin);
  if (!found) return print_error("reset: " + found.error());
  const AdminPort& chosen = found->ports.front();
  const auto answer = ask_admin_port(chosen, {"/reset", found->token, "{}"}, kResetTimeout);
  if (!answer) return print_error("reset: " + answer.error());
  int code = 0;
  for (const AdminPort& port : found->ports) {
    if (&port == &chosen) continue;
    if (const auto cleared = ask_admin_port(port, {"/faults/clear", found->token, "{}"}, kResetCallTimeout); !cleared)
      code = print_error("reset: the tables are reset, but " + port.url + " may still have faults: " + cleared.error());
  }
  if (command.json) return print_json(*answer), code;
  api::json::Parser parser;
  const auto body = parser.parse(*answer);
  const auto tables = body ? api::json::number_field(*body, "tables") : std::nullopt;
  if (!tables) return print_error("reset: the answer of " + chosen.url + " is not that of an admin port");
  const auto key = api::json::text_field(*body, "key");  // only a server with --database-per-key names one
  const std::string subject = key ? "the database of the access key " + *key : "the server";
  std::printf("%s at %s is reset, and has %s\n", printable(subject).c_str(), printable(chosen.url).c_str(),
              imports::counted(*tables, "table", "tables").c_str());
  return code;
}

}  // namespace stator::cli
