// The work is that of server/init/initializer.h, so an interrupted load is repeated when the command runs again.
#include "cli/init/init_apply.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "cli/client/server.h"
#include "cli/cluster/remote/server_search.h"
#include "consumers/trigger_list.h"
#include "model/text.h"
#include "os/mutex.h"
#include "os/random.h"
#include "server/init/init_updates.h"
#include "server/init/initializer.h"
#include "server/init/table_calls.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

class ProjectReport final : public InitObserver {
 public:
  explicit ProjectReport(bool json) : json_(json) {}

  void created(const std::string& table, uint64_t items) override {
    changed(table, "created with " + imports::counted(items, "item", "items"));
    const os::MutexLock lock(mutex_);
    created_.insert(table);
  }

  bool has_created(const std::string& table) {
    const os::MutexLock lock(mutex_);
    return created_.contains(table);
  }

  void changed(const std::string& table, const std::string& change) override {
    const os::MutexLock lock(mutex_);
    changes_.push_back(printable(table + ": " + change));
    if (!json_) std::puts(changes_.back().c_str());
    std::fflush(stdout);
  }

  void warn(const std::string& table, const std::string& text) override {
    const os::MutexLock lock(mutex_);
    warnings_.push_back(printable(table.empty() ? text : table + ": " + text));
    if (!json_) std::fprintf(stderr, "warning: %s\n", warnings_.back().c_str());
  }

  void failed(const std::string& table, const std::string& text) override {
    const os::MutexLock lock(mutex_);
    exit_code_ = print_error("init: " + (table.empty() ? text : table + ": " + text));
  }

  // Returns the exit code.
  int finish(const std::string& server) {
    const os::MutexLock lock(mutex_);
    std::string json;
    api::json::Writer out(json);
    out.begin_object().key("server").string(server).key("changes").begin_array();
    for (const std::string& change : changes_) out.string(change);
    out.end_array().key("warnings").begin_array();
    for (const std::string& warning : warnings_) out.string(warning);
    out.end_array().end_object();
    if (json_) {
      print_json(json);
    } else if (exit_code_ == 0 || !changes_.empty()) {
      std::printf("%s at %s\n", imports::counted(changes_.size(), "change", "changes").c_str(), printable(server).c_str());
    }
    return exit_code_;
  }

 private:
  const bool json_;
  os::Mutex mutex_;
  std::vector<std::string> changes_ GUARDED_BY(mutex_);
  std::vector<std::string> warnings_ GUARDED_BY(mutex_);
  std::set<std::string> created_ GUARDED_BY(mutex_);
  int exit_code_ GUARDED_BY(mutex_) = 0;
};

void print_project_note(const std::string& note) { std::fprintf(stderr, "note: %s\n", printable(note).c_str()); }

// Returns how an existing table differs from its data files, or an empty text.
std::string unloaded_items_text(ClusterApi& api, const InitTable& planned) {
  const std::string files = model::joined(planned.data_files, ", ");
  const auto unloaded = count_unloaded_items(api, planned);
  if (unloaded && *unloaded == 0) return {};
  return (unloaded ? "the table differs in " + imports::counted(*unloaded, "item", "items") + " of " + files
                   : "the table is not compared with its data files (" + unloaded.error() + ")") +
         ". Only new tables are filled: use `stator import`, or `stator reset` on a server with --dev and --init";
}

// A function that has its trigger is called, whether or not this command knows its URL.
std::vector<std::string> warnings_for_server(ClusterApi& api, const InitPlan& plan) {
  std::vector<std::string> warnings = plan.warnings;
  if (plan.unbound_functions.empty()) return warnings;
  const auto triggers = consumers::list_triggers(api);
  for (const auto& [name, warning] : plan.unbound_functions) {
    if (triggers && std::ranges::count(*triggers, name, &api::Trigger::name) != 0) std::erase(warnings, warning);
  }
  return warnings;
}

// Only a server without --auth on accepts a wrong signature. The access key stays, since it may choose the database.
bool may_enforce_policies(Server server) {
  server.temporary_credentials = nullptr;
  if (server.credentials.access_key.empty()) server.credentials.access_key = kAccessKeyDefault;
  server.credentials.secret_key += "-wrong";
  return server.is_aws || !ServiceClient(server).call("ListTables", R"({"Limit":1})");
}

model::Result<std::vector<std::string>, std::string> project_differences(ClusterApi& api, const InitPlan& plan) {
  std::vector<std::string> lines;
  for (const InitTable& planned : plan.tables) {
    const auto add = [&](const std::string& text) { lines.push_back(planned.definition.name + ": " + text); };
    const auto state = read_table_state(api, planned.definition.name);
    if (!state && state.error().type != "ResourceNotFoundException") return model::Failure(state.error().message);
    if (!state) {
      add("would have created the table");
      continue;
    }
    const TableDifferences differences = compare_table(planned.definition, *state);
    for (const TableStep& step : differences.steps) add("would have " + step.result);
    for (const TableStep& step : missing_policy_steps(api, planned.definition, *state)) add("would have " + step.result);
    std::ranges::for_each(differences.other, add);
    if (const std::string text = unloaded_items_text(api, planned); !text.empty()) add(text);
  }
  if (plan.triggers.empty()) return lines;
  const auto existing = consumers::list_triggers(api);
  if (!existing) return model::Failure(existing.error().message);
  for (const api::Trigger& trigger : plan.triggers) {
    const auto stored = std::ranges::find(*existing, trigger.name, &api::Trigger::name);
    const bool is_new = stored == existing->end();
    if (is_new || updated_trigger(trigger, *stored) != *stored)
      lines.push_back(trigger.table + ": would have " + (is_new ? "created" : "updated") + " the trigger " + trigger.name);
  }
  return lines;
}

}  // namespace

void compare_project(const InitCommand& command, const InitPlan& plan, const Environment& environment) {
  ServiceOptions options = command.service;
  options.may_use_default_port = false;
  const auto server = find_server(options, environment);
  if (!server) {
    if (!options.endpoint.empty() || !options.data_dir.empty()) print_message(server.error());
    return;
  }
  ServiceClient api(*server);
  const std::string url = origin_url(server->endpoints.front());
  const auto lines = project_differences(api, plan);
  if (!lines) return print_project_note("the project is not compared with " + url + ": " + lines.error());
  std::fprintf(stderr, "\n%s at %s\n", imports::counted(lines->size(), "difference", "differences").c_str(),
               printable(url).c_str());
  for (const std::string& line : *lines) std::fprintf(stderr, "  %s\n", printable(line).c_str());
}

int apply_project(const InitCommand& command, const InitPlan& plan, const std::map<std::string, DataFileRemarks>& remarks,
                  const Environment& environment) {
  const auto server = find_server(command.service, environment);
  if (!server) return print_message(server.error());
  spdlog::set_level(spdlog::level::off);  // the loader would repeat the remarks, on stdout
  ProjectReport report(command.json);
  ServiceClient api(*server);
  if (const auto checked = check_planned_policies(plan); !checked && may_enforce_policies(*server)) {
    report.failed("", checked.error());
    return report.finish(origin_url(server->endpoints.front()));
  }
  for (const std::string& warning : warnings_for_server(api, plan)) report.warn("", warning);
  for (const InitTable& planned : plan.tables) {
    const TableDefinition& table = planned.definition;
    for (const std::string& warning : remarks.at(table.name).warnings) report.warn("", warning);
    if (!table.ignored.empty()) report.warn(table.name, "ignored properties: " + model::joined(table.ignored, ", "));
  }
  const InitTarget target{
      .connect = [&](std::stop_token stop) { return std::make_unique<ServiceClient>(*server, Retries::kAll, std::move(stop)); },
      .observer = report,
      .node_name = fmt::format("command-{:08x}", os::random<uint32_t>()),  // another command may be loading the same table
      .region = server->region,
      .index_timeout = std::chrono::hours(24),
      .is_in_server = false};
  const auto applied = apply_init_plan(plan, target);
  for (const InitTable& planned : plan.tables) {
    const std::string& name = planned.definition.name;
    if (report.has_created(name)) {
      std::ranges::for_each(remarks.at(name).notes, print_project_note);
    } else if (const std::string text = applied ? unloaded_items_text(api, planned) : ""; !text.empty()) {
      print_project_note(fmt::format("{}: {}", name, text));
    }
  }
  if (!applied) report.failed("", applied.error());
  return report.finish(origin_url(server->endpoints.front()));
}

}  // namespace stator::cli
