// The port between nodes counts too, since it accepts writes.
#include "server/serve/open_server.h"

#include "monitoring/log.h"
#include "net/regions/region_hello.h"

namespace stator::server {
namespace {

constexpr char kOpenServerRemedy[] = "--auth on to require access keys, or --auth off if you trust everybody on the network";

// Returns a host beyond loopback on which a server with a data folder listens, unless its operator has decided on authentication.
std::optional<std::string> host_open_unasked(const ServeConfig& config) {
  if (config.in_memory || config.allows_open || config.given.contains("auth")) return std::nullopt;
  if (!serves_only_loopback(config)) return config.host;
  if (config.cluster && !net::is_loopback_host(config.cluster->listen_host)) return config.cluster->listen_host;
  return std::nullopt;
}

}  // namespace

bool serves_only_loopback(const ServeConfig& config) { return net::is_loopback_host(config.host); }

model::Result<void, std::string> check_new_folder_is_not_open(const ServeConfig& config) {
  const auto host = host_open_unasked(config);
  if (!host) return {};
  return model::Failure("whoever reaches " + *host + " could read and change all data: give " + kOpenServerRemedy);
}

std::optional<monitoring::Problem> open_server_problem(const ServeConfig& config, const std::string& node) {
  const auto host = host_open_unasked(config);
  if (!host) return std::nullopt;
  auto problem = make_problem(monitoring::ProblemKind::kWeakProtections, node,
                              node + " listens on " + *host + " without authentication, so anybody can read and change all data");
  problem.advice = std::string("Restart it with ") + kOpenServerRemedy + ".";
  return problem;
}

void warn_if_open(const ServeConfig& config) {
  if (!config.access.auth && !serves_only_loopback(config))
    spdlog::warn("whoever reaches this server can read and change all data host={} close_with=\"--auth on\"", config.host);
}

}  // namespace stator::server
