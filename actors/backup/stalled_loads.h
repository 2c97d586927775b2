// StalledLoads: deletes a table of --init whose loader has stopped sending heartbeats (api/operations/shared/init_load.h). No
// client can have written to it, and a node that waits for the table then loads it from the beginning. It runs on group 0's
// leader, in the backup actor.
#pragma once

#include <spdlog/spdlog.h>

#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "actors/runtime/job.h"
#include "actors/runtime/node_context.h"
#include "api/operations/shared/init_load.h"
#include "api/operations/tables/table_operations.h"
#include "net/gateway/dispatch_json.h"

namespace stator::actors {

class StalledLoads {
 public:
  static constexpr std::chrono::seconds kCheckInterval{1};

  // `context` outlives it.
  explicit StalledLoads(NodeContext& context) : context_(context) {}

  // Counts checks instead of time, so that a pause of this node does not count against a loader.
  void check(const JobStep& step) {
    const auto state = context_.state();
    if (!state) return;
    std::map<std::string, int> checks;
    for (const model::Table* table : state->tables.subset(api::TableSubset::kVisible)) {
      const std::string mark(api::init_mark_of(*table));
      if (mark.empty()) continue;
      const std::string key = table->name + " " + mark;
      checks[key] = checks_[key] + 1;
      if (checks[key] * kCheckInterval > api::kInitLoadTimeout) delete_table(table->name, mark, step);
    }
    checks_ = std::move(checks);
  }

 private:
  void delete_table(const std::string& name, const std::string& mark, const JobStep& step) {
    constexpr std::chrono::seconds kDeleteTimeout{5};
    const std::string arn = api::init_load_arn(api::RequestContext().region, api::init_load_of_mark(mark), name);
    std::string body;
    api::json::Writer(body).begin_object().key("TableName").string(arn).end_object();
    const auto done = [step, name](const api::Result<api::Answer>& result) {
      if (result.ok()) return spdlog::warn("init: deleted a table whose load was interrupted table={}", name);
      if (result.error().code != api::ErrorCode::kResourceNotFound) step.fail(result.error().message);
    };
    net::dispatch_json(context_.dispatcher(), api::kDeleteTable, std::move(body),
                       context_.new_call(JobClock::now() + kDeleteTimeout), done);
  }

  NodeContext& context_;
  std::map<std::string, int> checks_;  // how many in a row have seen the same table and mark
};

}  // namespace stator::actors
