// TestServices: what --init and --dev add to a server (docs/develop/testing.md): tables at start-up, /reset and /faults on the
// admin port, and the gate that injects the faults. One background thread loads or resets.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "net/admin/admin_route.h"
#include "net/faults/fault_gate.h"
#include "os/mutex.h"
#include "server/init/initializer.h"
#include "server/init/loaded_seeds.h"
#include "server/serve/change_tracker.h"
#include "server/settings/config.h"

namespace stator::cluster {
struct ClusterState;
}

namespace stator::server {

class InitWarnings;

class TestServices {
 public:
  // Reads the files of --init, so that a mistake in them stops a new server before it has touched its data. A server that has
  // data, or whose cluster has tables, only logs a warning.
  static model::Result<std::unique_ptr<TestServices>, std::string> open(const ServeConfig& config);

  // Without --dev they refuse everything. `auth`: whether access control is on.
  net::AdminRoutes routes(bool auth);
  // For NodeOptions::index_lag. Null without --dev.
  std::function<std::chrono::milliseconds(std::string_view table)> index_lag();
  // For NodeOptions::holds_expiry. Null without --dev.
  std::function<bool(std::string_view table)> holds_expiry();
  // For NodeOptions::state_changed.
  void state_changed(std::shared_ptr<const cluster::ClusterState> state);

  // Begins to load once `node_ready` says so. Returns what clients' requests have to go to. `node` is used until stop().
  net::Dispatcher& start(net::Dispatcher& node, std::function<bool()> node_ready);
  // Blocks until loading has ended. False if it has failed, or if SIGINT or SIGTERM is pending.
  bool wait_until_loaded();
  bool loaded() const { return loaded_; }
  // Whether the files of --init could not be read, on a server that would enforce the resource policies in them.
  bool may_lack_policies() const { return enforces_policies_ && !plan_error_.empty(); }
  // Why loading failed; empty if it has not. A node of a cluster, which does not wait, sends itself SIGTERM then.
  std::string failure() const;
  void stop();

 private:
  TestServices(const ServeConfig& config, InitPlan plan, std::string plan_error, bool had_data);
  void load(const std::stop_token& stop, const std::function<bool()>& node_ready);
  void reset(net::AdminDone done);
  net::AdminReply run_reset(net::Dispatcher& node, const std::stop_token& stop);
  // Reads what has changed in the files, and returns the tables whose files have not. The error continues "because".
  model::Result<std::set<std::string>, std::string> refresh_plan(const std::stop_token& stop);
  // Begins to track changes, and undoes the earlier ones in those of the `current` tables that allow it. The target keeps these.
  void undo_changes(const std::set<std::string>& current, InitTarget& target);
  bool can_outlast_reset(const std::string& name) const;
  void note_loaded_stream(net::Dispatcher& node, const std::string& table, const std::stop_token& stop);
  void end_work();
  std::string dev_json() const;
  // Unless the cluster is known not to require it.
  bool may_need_auth() const;
  bool lacks_table(const std::string& name) const;
  std::vector<std::string> names_of_tables(bool (*is_wanted)(const model::Table&)) const;
  net::AdminReply add_fault(const std::string& body);
  net::AdminReply clear_faults(const std::string& body);

  const bool dev_;
  const bool delays_statuses_;
  const bool in_cluster_;
  const bool enforces_policies_;
  const bool undoes_changes_;  // otherwise a reset creates all tables again
  const model::ThrottlingMode throttling_;
  const uint64_t stream_retention_micros_;
  const std::string node_name_;
  const std::string region_;  // that the triggers of --init name in their events; empty: the default
  const InitConfig init_;
  const std::vector<std::string> trigger_hosts_;
  InitPlan plan_;                 // belongs to the worker once that has started
  const std::string plan_error_;  // why the files could not be read; empty if they could
  const bool had_data_;
  const bool init_is_optional_;
  net::FaultTable faults_;
  std::unique_ptr<net::FaultGate> gate_;  // null without --dev and --delay-transient-statuses
  std::atomic<bool> loaded_{false}, busy_{true};
  std::promise<void> load_ended_;
  std::atomic<std::chrono::steady_clock::time_point> expiry_resumes_{};
  ChangeTracker changes_{undoes_changes_};  // has no state without --dev
  LoadedSeeds seeds_;
  std::shared_ptr<InitWarnings> warnings_;  // null without --dev

  mutable os::Mutex mutex_;
  net::Dispatcher* node_ GUARDED_BY(mutex_) = nullptr;  // between start() and stop()
  std::string failure_ GUARDED_BY(mutex_);
  std::jthread worker_ GUARDED_BY(mutex_);
};

}  // namespace stator::server
