// Carries out an InitPlan on a running node, and takes the node back to that state. The calls block.
//
// A new table is closed to clients until it has all its settings and items (api/operations/shared/init_load.h). The other nodes
// of a cluster wait for the one that has created it. A table whose load fails or is interrupted is deleted, and the next
// attempt begins with an empty one.
#pragma once

#include <chrono>
#include <functional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "client/cluster_api.h"
#include "model/result.h"
#include "server/init/init_plan.h"
#include "server/init/table_loader.h"

namespace stator::server {

// Receives what happens to a table, from several threads.
class InitObserver {
 public:
  virtual ~InitObserver() = default;
  virtual void created(const std::string& table, uint64_t items) = 0;
  virtual void changed(const std::string& table, const std::string& change) = 0;
  virtual void warn(const std::string& table, const std::string& text) = 0;
  // A change of an existing table has failed. That is no reason for a server not to start.
  virtual void failed(const std::string& table, const std::string& text) = 0;
};

struct InitTarget {
  client::Connect connect;
  InitObserver& observer;
  std::string node_name;  // the same after a restart
  std::stop_token stop = {};
  std::string region = "us-east-1";
  std::chrono::seconds index_timeout{60};                            // how long the build of a new index is waited for
  bool is_in_server = true;                                          // false for `stator init`
  std::set<std::string> kept = {};                                   // tables that are neither deleted nor initialized
  std::function<SeedTaker(const InitTable&)> before_load = nullptr;  // called from several threads
};

// Creates and fills the plan's tables that do not exist, adds to the others what they lack, and then sets up the triggers.
model::Result<void, std::string> apply_init_plan(const InitPlan& plan, const InitTarget& target);

bool has_any_table(const InitTarget& target);

model::Result<void, std::string> delete_all_triggers(client::ClusterApi& api);

// Deletes all triggers, tables and consumer groups, whatever protects them, and makes no last backups. `unlisted`: tables that
// ListTables may leave out.
model::Result<void, std::string> delete_all_tables(const InitTarget& target, const std::vector<std::string>& unlisted);

// Removes the streams and partitions of deleted tables, and the documents that outlive them. Only the server itself can do that.
model::Result<void, std::string> purge_deleted_tables(const InitTarget& target, const std::vector<std::string>& hidden_names);

}  // namespace stator::server
