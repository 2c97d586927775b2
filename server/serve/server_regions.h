// ServerRegions: the parts of `stator serve` that exist for regions: the listener for other regions, the gateway's gate, and the
// commands of the admin port. Without --region it only explains what is missing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "net/admin/region_commands.h"
#include "net/gateway/region_gate.h"
#include "net/regions/region_link.h"
#include "os/mutex.h"
#include "server/settings/region_settings.h"

namespace stator::server {

class ServerRegions {
 public:
  explicit ServerRegions(RegionConfig config) : config_(std::move(config)) {}

  // Before the node starts. `authenticates`: --auth. The error is a sentence for the operator.
  model::Result<void, std::string> listen(bool authenticates, std::function<bool()> closed);
  // Both null without --region.
  net::RegionTransport* transport() const { return link_.get(); }
  net::RegionGate* gate() const { return gate_.get(); }
  // Null without --region-certs.
  std::shared_ptr<net::TlsCredentials> credentials() const { return credentials_; }
  std::string address() const { return net::to_string({config_.listen_host, config_.listen_port}); }

  // Before the node starts: the URL of its admin port, which the consoles of other regions link to.
  void advertise_admin(std::string url) {
    if (link_) link_->advertise_admin(std::move(url));
  }
  // Theirs, by region.
  std::map<std::string, std::string> region_admins() const {
    return link_ ? link_->region_admins() : std::map<std::string, std::string>();
  }

  // POST /regions.
  net::AdminRoute route();
  // NodeOptions::state_changed. If the cluster has another name than --region, the process is told to stop.
  void state_changed(const std::shared_ptr<const cluster::ClusterState>& state);
  // Says so; empty if the names agree.
  std::string wrong_name() const;

  // Once the node and the API's server run.
  void start(net::Dispatcher& node, net::HttpServer& server);
  // Before the API's server stops.
  void stop_forwarded();
  // Before the node stops.
  void stop();

 private:
  const RegionConfig config_;
  std::shared_ptr<net::TlsCredentials> credentials_;
  std::unique_ptr<net::RegionLink> link_;
  std::unique_ptr<net::RegionGate> gate_;
  std::unique_ptr<net::RegionCommands> commands_;

  mutable os::Mutex mutex_;
  bool running_ GUARDED_BY(mutex_) = false;
  std::shared_ptr<const cluster::ClusterState> state_ GUARDED_BY(mutex_);
  std::string stored_name_ GUARDED_BY(mutex_);
};

}  // namespace stator::server
