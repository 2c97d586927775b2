// Anybody can cause the warning, so its rate is limited.
#include "net/socket/trusted_proxies.h"

#include <algorithm>

#include "monitoring/log_limiter.h"

namespace stator::net {

bool is_trusted_proxy(const TrustedProxies& proxies, std::string_view peer) {
  if (proxies.empty()) return false;
  const auto address = model::parse_ip_address(peer);
  return address && std::ranges::any_of(proxies, [&](const model::IpNetwork& network) {
           return model::is_same_network(*address, network.address, network.bits);
         });
}

void log_refused_proxy_header(std::string_view peer, bool is_trusted) {
  static monitoring::LogLimiter limiter;
  const auto omitted = limiter.admit(peer);
  if (!omitted) return;
  if (is_trusted) {
    spdlog::warn("a connection was refused, because its PROXY protocol header is invalid source={} omitted={}", peer, *omitted);
  } else {
    spdlog::warn(
        "a connection was refused, because it begins with a PROXY protocol header: if the source is your load balancer, add it "
        "to --trusted-proxies, and send the header only to the API port source={} omitted={}",
        peer, *omitted);
  }
}

}  // namespace stator::net
