// RequirementKeeper: a node's part in what its cluster requires (api/internal/requirements.h). It reports the node's protections
// to group 0, and has the guard refuse clients while the node has less than is required.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "api/internal/requirements.h"
#include "cluster/metadata/cluster_state.h"
#include "net/admin/cluster_document.h"
#include "net/gateway/access_guard.h"
#include "net/gateway/dispatcher.h"
#include "os/mutex.h"
#include "server/serve/port_guard.h"

namespace stator::server {

// Any thread, but only one calls the methods that start and stop it.
class RequirementKeeper {
 public:
  // `guard` and `ports` outlive this.
  RequirementKeeper(net::AccessGuard& guard, PortGuard& ports, model::Protections own, model::WeakenedProtections weakened)
      : guard_(guard), ports_(ports), own_(own), weakened_(weakened) {}

  // NodeOptions::state_changed. Call it before the guard gets the state, so that no request passes between the two.
  void state_changed(std::shared_ptr<const cluster::ClusterState> state);

  // For a single process. The error says why it must not serve.
  model::Result<void, std::string> settle_alone(net::Dispatcher& node);
  // For a node of a cluster: reports from a thread, until stop(). `node_id` is called once the node is a member.
  void start(net::Dispatcher& node, std::function<uint64_t()> node_id);
  void stop();

  // Whether the node has tried to report, and has all that is required.
  bool ready() const { return reported_ && !guard_.is_too_weak(); }
  bool lacks(model::Protection which) const;
  // Whether the cluster requires the strongest level.
  bool is_required(model::Protection which) const;
  // Fills in the protections that this node has, and those that the cluster requires.
  void describe(net::ClusterDocument& document) const;

 private:
  // The report that would change what is stored; nothing if there is none.
  std::optional<api::ProtectionReport> due_report(const cluster::ClusterState& state, uint64_t node_id) const;
  bool send_report(net::Dispatcher& node, const api::ProtectionReport& report, const std::stop_token& stop);
  void keep_reporting(net::Dispatcher& node, const std::function<uint64_t()>& node_id, const std::stop_token& stop);
  std::string refusal(const model::Protections& required) const;

  net::AccessGuard& guard_;
  PortGuard& ports_;
  const model::Protections own_;
  const model::WeakenedProtections weakened_;
  std::atomic<bool> reported_{false};

  mutable os::Mutex mutex_;
  std::shared_ptr<const cluster::ClusterState> state_ GUARDED_BY(mutex_);
  model::Protections required_ GUARDED_BY(mutex_);
  model::Protections required_at_start_ GUARDED_BY(mutex_);  // before this process reported anything
  std::condition_variable_any changed_;
  std::jthread thread_;
};

}  // namespace stator::server
