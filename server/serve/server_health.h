// ServerHealth: what a server says of its health: its probes, and its problems. Any thread.
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "actors/node/node.h"
#include "monitoring/problems.h"
#include "net/admin/admin_route.h"
#include "net/http/http_server.h"
#include "server/serve/requirement_keeper.h"
#include "server/serve/server_reloads.h"
#include "server/serve/test_services.h"
#include "server/serve/watchdog.h"
#include "server/settings/config.h"

namespace stator::server {

class ServerHealth {
 public:
  // All outlive this. `keeper` is set before either node is.
  struct Parts {
    const ServeConfig& config;
    const std::atomic<const actors::Node*>& serving;  // null unless clients may come
    const std::atomic<const actors::Node*>& running;  // also set while the node drains
    const TestServices& tests;
    const std::optional<RequirementKeeper>& keeper;
    const net::AccessGuard& guard;
    const ServerReloads& reloads;
    const Watchdog& watchdog;
    const PortGuard& ports;
  };
  explicit ServerHealth(Parts parts) : parts_(parts) {}

  // `api` stays valid while the admin port runs.
  void watch_connections(const net::HttpServer& api) { api_ = &api; }
  // For an encrypted folder, before either node is set. It looks only once, so that a disk that hangs cannot block the admin
  // port.
  void check_master_key_place(const model::MasterKeys* keys);
  // The server has begun to stop.
  void set_stopping() { stopping_ = true; }
  bool stopping() const { return stopping_.load(std::memory_order_relaxed); }

  // As the node's methods of these names, and the server lets clients in.
  bool ready() const;
  bool routable() const;
  bool caught_up() const;
  // For GET / of the API port: false once the node has been ready and has lost its majority.
  bool healthy() const;
  // The status of a request for /routable, /caught-up or the API port's /readyz. Nothing for any other path.
  std::optional<uint16_t> probe(const net::HttpRequest& request) const;
  // GET /cluster.
  std::string cluster_json(const actors::Node& node) const;

  // /livez, /readyz, /routable, /caught-up, /problems and /metrics, to which it adds stator_problems.
  net::AdminRoutes routes(monitoring::Metrics& metrics) const;

 private:
  bool admits_clients() const { return parts_.tests.loaded() && parts_.keeper->ready() && !parts_.watchdog.stuck(); }
  monitoring::Problems problems() const;

  const Parts parts_;
  std::atomic<const net::HttpServer*> api_{nullptr};
  std::optional<std::string> steps_to_move_key_;
  std::atomic<bool> stopping_{false};
  mutable std::atomic<bool> was_ready_{false};
};

}  // namespace stator::server
