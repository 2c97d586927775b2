// InitTransport over the link: as an operator's tool, which is no node and only calls.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>

#include "cluster/wire/administer_messages.h"
#include "net/link/link.h"
#include "server/remote/cluster_init.h"
#include "server/remote/link_secrets.h"
#include "server/settings/config.h"

namespace stator::server {

class LinkInitTransport final : public InitTransport {
 public:
  using Started = model::Result<std::unique_ptr<LinkInitTransport>, std::string>;

  // For a command. Each call waits for up to `timeout`. The error is why there can be no link. A key that cannot be read is an
  // error only of those calls that need it.
  static Started start(std::chrono::milliseconds timeout, std::string_view version, const LinkSecrets& secrets);
  // For a node, before its own link has started. `keys` may be null.
  static Started start(std::chrono::milliseconds timeout, std::string_view version, const ServeConfig& config,
                       std::shared_ptr<const model::MasterKeys> keys);
  ~LinkInitTransport() override;

  model::Result<cluster::IdentifyReply, std::string> identify(const net::LinkAddress& peer) override;
  model::Result<cluster::BootstrapReply, std::string> bootstrap(
      const net::LinkAddress& peer, const cluster::BootstrapRequest& bootstrap) override;
  // What an operator asks of a cluster, through one of its nodes.
  model::Result<cluster::AdministerReply, std::string> administer(const net::LinkAddress& peer,
                                                                  const cluster::AdministerRequest& request);

  // The number of calls that were refused for lack of the master key. Repeating those is of no use.
  size_t refused_for_key() const { return refused_for_key_; }

 private:
  class Handler;
  explicit LinkInitTransport(std::chrono::milliseconds timeout);
  static Started start_link(std::chrono::milliseconds timeout, std::string_view version, const std::string& certs,
                            std::shared_ptr<const model::MasterKeys> keys);
  model::Result<net::LinkBody, std::string> call(const net::LinkAddress& peer, uint16_t kind,
                                                 std::string body);

  const std::chrono::milliseconds timeout_;
  std::string key_error_;  // why it has no master key, or which one it has
  std::atomic<size_t> refused_for_key_{0};
  std::unique_ptr<Handler> handler_;
  std::unique_ptr<net::Link> link_;
};

// Random.
cluster::ClusterId new_cluster_id();

}  // namespace stator::server
