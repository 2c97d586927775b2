// Start and stop of a server's parts for regions.
#include "server/serve/server_regions.h"

#include <signal.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include "api/regions/region_records.h"
#include "cluster/metadata/offered_protections.h"
#include "cluster/metadata/state_view.h"

namespace stator::server {

model::Result<void, std::string> ServerRegions::listen(bool authenticates, std::function<bool()> closed) {
  if (config_.name.empty()) return {};
  net::RegionLinkOptions options{{config_.listen_host, config_.listen_port}};
  options.closed = std::move(closed);
  options.limits.awaits_protections = true;
  options.limits.copy_bytes_per_second = uint64_t{config_.copy_mbit_per_second} * 1'000'000 / 8;
  if (!config_.certs.empty()) {
    auto credentials = net::TlsCredentials::load({.certificate = config_.certs + "/" + net::kNodeCertificateFile,
                                                  .key = config_.certs + "/" + net::kNodeKeyFile,
                                                  .authority = {},
                                                  .checked_by_owner = true});
    if (!credentials) return model::Failure(credentials.error() + "; `stator cluster certs` makes the files of --region-certs");
    options.credentials = credentials_ = std::move(*credentials);
  }
  auto link = net::RegionLink::start(std::move(options));
  if (!link) return model::Failure("cannot listen on " + address() + ": " + link.error().text + "; choose another --region-addr");
  link_ = std::move(*link);
  gate_ = std::make_unique<net::RegionGate>(net::RegionGate::Options{config_.name, config_.forward, authenticates}, *link_);
  return {};
}

net::AdminRoute ServerRegions::route() {
  return net::command_route("/regions", [this](const std::string& body, net::AdminDone done) {
    if (config_.name.empty())
      return done({400, R"({"message":"This server is not a region: start it with --region NAME --region-addr HOST:PORT"})"});
    os::MutexLock lock(mutex_);
    if (!running_) return done({503, R"({"message":"The node is starting or stopping"})"});
    lock.unlock();
    commands_->run(body, std::move(done));
  });
}

void ServerRegions::state_changed(const std::shared_ptr<const cluster::ClusterState>& state) {
  // Before the node lets clients in under weaker protections, so that their writes meet no connection that claims the old ones.
  if (link_) link_->protect({cluster::offered_protections(*state), api::find_requirements(cluster::StateView(*state)).regions});
  if (gate_) gate_->state_changed(state);
  const os::MutexLock lock(mutex_);
  state_ = state;
  if (!stored_name_.empty()) return;
  const auto own = api::find_own_region(cluster::StateView(*state));
  if (!own) return;
  stored_name_ = own->name;
  if (config_.name.empty()) {
    spdlog::warn("global tables do not replicate through this node region={} fix=\"--region and --region-addr\"", stored_name_);
  } else if (stored_name_ != config_.name) {
    ::kill(::getpid(), SIGTERM);
  }
}

std::string ServerRegions::wrong_name() const {
  const os::MutexLock lock(mutex_);
  if (config_.name.empty() || stored_name_.empty() || stored_name_ == config_.name) return {};
  return "this data belongs to region " + stored_name_ + ", which cannot be renamed to " + config_.name + ": give --region " +
         stored_name_;
}

void ServerRegions::start(net::Dispatcher& node, net::HttpServer& server) {
  if (!gate_) return;
  gate_->serve_with(&server);
  const auto state = [this] {
    const os::MutexLock lock(mutex_);
    return running_ ? state_ : nullptr;
  };
  const std::string authority = config_.certs.empty() ? "" : config_.certs + "/" + net::kAuthorityFile;
  commands_ = std::make_unique<net::RegionCommands>(node, net::RegionCommands::Options{authority, state, *link_});
  const os::MutexLock lock(mutex_);
  running_ = true;
}

void ServerRegions::stop_forwarded() {
  if (gate_) gate_->serve_with(nullptr);
  const os::MutexLock lock(mutex_);
  running_ = false;
}

void ServerRegions::stop() {
  if (link_) link_->stop();
}

}  // namespace stator::server
