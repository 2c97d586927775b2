// RegionGate: what the gateway of a named region does with a request that is signed for another region. With forwarding, a
// request for a paired region is sent there unchanged, one hop at most, and is authenticated there. Otherwise it is served here,
// unless it would change the regional settings of a global table under another member's name. It also carries restores
// between regions. Any thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "api/operation.h"
#include "cluster/metadata/cluster_state.h"
#include "net/http/exchange.h"
#include "net/regions/region_transport.h"
#include "os/mutex.h"

namespace stator::net {

class HttpServer;

class RegionGate final : public RegionReceiver {
 public:
  struct Options {
    std::string region;
    bool forwards = false;       // --forward-regions: both to send and to accept
    bool authenticates = false;  // --auth
  };
  // `transport` outlives this.
  RegionGate(Options options, RegionTransport& transport) : options_(std::move(options)), transport_(transport) {}

  const std::string& region() const { return options_.region; }
  void state_changed(std::shared_ptr<const cluster::ClusterState> state);
  // Where forwarded requests are served. Null before the server starts and from just before it stops.
  void serve_with(HttpServer* server);

  // The region to forward the request to; empty: it is served here.
  std::string destination(const HttpRequest& request) const;
  // Answers the exchange with that region's answer, or calls `failed` on the exchange's io thread.
  using Failed = std::function<void(Exchange, const api::Error&)>;
  void forward(Exchange exchange, const std::string& region, Failed failed);
  // For a request that is served here.
  api::Result<void> check_scope(const HttpRequest& http, const api::Request& request) const;

  // Whether `request` is a restore of which either the source or the target is in a paired region.
  bool is_between_regions(const HttpRequest& http, const api::Request& request) const;
  // The region that has sent the request to restore a source of this one; empty for all other requests.
  static std::string_view restoring_region(const HttpRequest& request);
  // As forward(), but if `region` grants the restore, `granted` gets its answer on the exchange's io thread.
  using Granted = std::function<void(Exchange, const std::string& answer)>;
  void ask_for_source(Exchange exchange, const std::string& region, Granted granted, Failed failed);

  // Takes kForward and kRestoreSource.
  void receive(const std::string& from, RegionMessage kind, LinkBody body, std::chrono::milliseconds timeout,
               Reply reply) override;

 private:
  std::shared_ptr<const cluster::ClusterState> state() const;
  // True also while this node does not know the pairings, since guessing could change the wrong table.
  bool may_be_paired(std::string_view region) const;
  void send(Exchange exchange, const std::string& region, RegionMessage kind, Granted granted, Failed failed);
  // The region of the request's signature; empty if it is this one, or does not count.
  std::string_view foreign_scope(const HttpRequest& request) const;

  const Options options_;
  RegionTransport& transport_;
  std::atomic<size_t> forwarding_bytes_{0};  // of the requests that wait for another region
  mutable os::Mutex mutex_;
  std::shared_ptr<const cluster::ClusterState> state_ GUARDED_BY(mutex_);
  HttpServer* server_ GUARDED_BY(mutex_) = nullptr;
};

}  // namespace stator::net
