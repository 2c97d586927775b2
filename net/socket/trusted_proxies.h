// Decides whose header of the PROXY protocol is believed, and tells the operator about the others. Any thread.
#pragma once

#include <string_view>
#include <vector>

#include "model/ip_address.h"

namespace stator::net {

using TrustedProxies = std::vector<model::IpNetwork>;

// `peer` is the address at the other end of the TCP connection.
bool is_trusted_proxy(const TrustedProxies& proxies, std::string_view peer);

// For a connection that is refused because of its header. A trusted peer's header is refused only if it is invalid.
void log_refused_proxy_header(std::string_view peer, bool is_trusted);

}  // namespace stator::net
