// How clients find a node, and how they are moved away before it stops.
#pragma once

#include <csignal>
#include <functional>
#include <memory>
#include <string>

#include "net/http/http_server.h"
#include "net/socket/connection_handoff.h"
#include "server/settings/config.h"

namespace stator::server {

// The URL of one of this node's ports, for the other nodes of its cluster or for other regions.
std::string advertised_url(const ServeConfig& config, uint16_t port);

// Seconds between SIGTERM and the closing of the port. Only a node that may be behind a load balancer waits by default.
unsigned drain_delay_seconds(const ServeConfig& config);

// Takes the connections of the launcher's endpoint (cli/cluster/launch/cluster_endpoint.h). The main thread.
class ClientTraffic {
 public:
  // `server` outlives this. `ready` is called from another thread.
  ClientTraffic(const ServeConfig& config, net::HttpServer& server, std::function<bool()> ready);

  // Takes no more of them. With `drain` it then waits for the drain delay; one of `signals` ends the process meanwhile. Call
  // once /readyz fails, and before the server stops.
  void end(bool drain, const sigset_t& signals);

 private:
  void wait_for_busy_clients() const;

  const net::HttpServer& server_;
  const bool in_cluster_;
  const unsigned drain_delay_s_;
  std::unique_ptr<net::HandoffReceiver> receiver_;
};

}  // namespace stator::server
