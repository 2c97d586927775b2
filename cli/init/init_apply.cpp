// The work is that of server/init/initializer.h, so an interrupted load continues when the command runs again.
#include "cli/init/init_apply.h"

#include <spdlog/spdlog.h>

#include <cstdio>

#include "cli/client/server.h"
#include "cli/cluster/remote/server_search.h"
#include "model/text.h"
#include "os/mutex.h"
#include "server/init/initializer.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr char kCommandLoadingTag[] = "stator:init";

class ProjectReport final : public InitObserver {
 public:
  explicit ProjectReport(bool json) : json_(json) {}

  void created(const std::string& table, uint64_t items) override {
    changed(table, "created with " + imports::counted(items, "item", "items"));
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
  int exit_code_ GUARDED_BY(mutex_) = 0;
};

}  // namespace

int apply_project(const InitCommand& command, const InitPlan& plan, const DataFileRemarks& remarks,
                  const Environment& environment) {
  const auto server = find_server(command.service, environment);
  if (!server) return print_message(server.error());
  spdlog::set_level(spdlog::level::off);  // the loader would repeat the remarks, on stdout
  ProjectReport report(command.json);
  for (const std::string& note : remarks.notes) std::fprintf(stderr, "note: %s\n", printable(note).c_str());
  for (const std::string& warning : remarks.warnings) report.warn("", warning);
  for (const InitTable& planned : plan.tables) {
    const TableDefinition& table = planned.definition;
    if (!table.ignored.empty()) report.warn(table.name, "ignored properties: " + model::joined(table.ignored, ", "));
  }
  const InitTarget target{
      .connect = [&](std::stop_token stop) { return std::make_unique<ServiceClient>(*server, Retries::kAll, std::move(stop)); },
      .observer = report,
      .node_name = "command",
      .loading_tag = kCommandLoadingTag,
      .region = server->region,
      .index_timeout = std::chrono::hours(24),
      .warns_of_trigger_updates = false};
  if (const auto applied = apply_init_plan(plan, target); !applied) report.failed("", applied.error());
  return report.finish(origin_url(server->endpoints.front()));
}

}  // namespace stator::cli
