// Changes are made one at a time, because DynamoDB refuses most of them while another is under way.
#include "cli/data/table_command.h"

#include <cstdio>

#include "api/json_edit.h"
#include "cli/client/server.h"
#include "cli/client/table_summary.h"
#include "cli/cluster/remote/server_search.h"
#include "cli/data/table_requests.h"
#include "cli/data/table_warnings.h"
#include "client/table_description.h"
#include "server/init/table_calls.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr std::string_view kMissingTableError = "ResourceNotFoundException";

int print_table_names(const TableCommand& command, ServiceClient& client) {
  const auto names = list_all_tables(client);
  if (!names) return print_error("table: " + names.error());
  std::string json;
  api::json::Writer out(json);
  out.begin_array();
  for (const std::string& name : *names) {
    out.string(name);
    if (!command.json) std::puts(printable(name).c_str());
  }
  out.end_array();
  return command.json ? print_json(json) : 0;
}

int print_table_state(const TableCommand& command, ServiceClient& client, const TableState& state) {
  if (!command.json) {
    std::fputs(live_table_summary(state).c_str(), stdout);
    return 0;
  }
  const auto description = client::describe_table(client, command.table);  // the state has lost the types of its values
  if (!description) return print_error("table: " + table_error_text(command.table, description.error()));
  std::string json;
  api::json::Writer out(json);
  out.begin_object().raw(api::json::members_of(description->json));
  if (state.time_to_live) out.key("TimeToLiveAttribute").string(*state.time_to_live);
  if (state.recovery) out.key("PointInTimeRecoveryEnabled").boolean(*state.recovery);
  out.end_object();
  return print_json(json);
}

TableSteps steps_to_delete(const TableState& state) {
  if (state.table["DeletionProtectionEnabled"].text == "true")
    return model::Failure("it is protected: first run `stator table update " + state.name() + " --deletion-protection off`");
  const std::string request = request_json(TemplateNode::of_members({{"TableName", state.table["TableName"]}}));
  return std::vector<TableStep>{{"DeleteTable", request, "deleted"}};
}

int run_table_steps(const TableCommand& command, ServiceClient& client, const std::string& server, const TableSteps& steps) {
  if (!steps) return print_error("table: " + steps.error());
  const auto report = [&](const std::string& result) {
    if (!command.json) std::puts(printable(command.table + " at " + server + ": " + result).c_str());
    std::fflush(stdout);
  };
  std::string json, failure;
  api::json::Writer out(json);
  out.begin_object().key("server").string(server).key("table").string(command.table).key("changes").begin_array();
  for (auto step = steps->begin(); step != steps->end() && failure.empty(); ++step) {
    if (const auto done = client.call(step->operation, step->request); !done) {
      failure = done.error().message + (done.error().type == step->likely_error ? step->advice : "");
      break;
    }
    report(step->result);
    out.string(step->result);
    const auto settled = await_settled_table(client, command.table, os::Retry(client::kStatusPolls));
    if (!settled && settled.error().type != kMissingTableError) failure = settled.error().message;
  }
  if (steps->empty()) report("nothing to change");
  out.end_array().end_object();
  if (command.json) print_json(json);
  if (!failure.empty()) return print_error("table: " + failure);
  for (const std::string& warning : table_flag_warnings(command)) print_error("warning: " + warning);
  return 0;
}

}  // namespace

std::string table_error_text(const std::string& table, const api::ServiceError& error) {
  return error.type == kMissingTableError ? "there is no table " + table + "; `stator table list` shows them" : error.message;
}

int run_table(const TableCommand& command) {
  const auto server = find_server(command.service);
  if (!server) return print_message(server.error());
  ServiceClient client(*server);
  const std::string url = origin_url(server->endpoints.front());
  if (command.verb == TableVerb::kList) return print_table_names(command, client);
  if (command.verb == TableVerb::kCreate) return run_table_steps(command, client, url, steps_to_create(command));
  const auto state = read_table_state(client, command.table);
  if (!state) return print_error("table: " + table_error_text(command.table, state.error()));
  if (command.verb == TableVerb::kDescribe) return print_table_state(command, client, *state);
  const TableSteps steps = command.verb == TableVerb::kDelete ? steps_to_delete(*state) : steps_to_update(command, *state);
  const auto warning = steps ? check_index_key_types(command, *state, client) : std::string();
  if (!warning) return print_error("table: " + warning.error());
  // The warning comes first, because writes fail as soon as the build begins.
  if (!warning->empty()) print_error("warning: " + *warning);
  return run_table_steps(command, client, url, steps);
}

}  // namespace stator::cli
