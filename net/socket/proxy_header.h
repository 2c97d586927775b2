// Parses the header of the PROXY protocol, versions 1 and 2, in which a load balancer names the client of a connection. Source:
// doc/proxy-protocol.txt of HAProxy. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace stator::net {

// The specification designs headers for 536 bytes. This leaves room for the optional fields of version 2.
inline constexpr size_t kProxyHeaderBytesMax = 2048;

struct ProxyHeader {
  enum class Status : uint8_t {
    kAbsent,      // the connection begins with something else
    kIncomplete,  // only for fewer than kProxyHeaderBytesMax bytes
    kInvalid,
    kValid,
  };
  Status status = Status::kAbsent;
  size_t size = 0;          // of a valid header
  std::string client = {};  // its address; empty if the connection is the balancer's own, or not one of TCP
};

// `bytes` are the first of a connection.
ProxyHeader parse_proxy_header(std::string_view bytes);

}  // namespace stator::net
