// IP addresses and networks, for policies and settings. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace stator::model {

// Returns 4 or 16 bytes. An IPv4 address that came over an IPv6 socket has 4.
std::optional<std::string> parse_ip_address(std::string_view text);

// Whether two parsed addresses are of one family and agree in their first `bits`.
bool is_same_network(std::string_view a, std::string_view b, int bits);

struct IpNetwork {
  std::string address;  // parsed
  int bits = 0;
};

// Reads "10.0.0.0/24", or a single address.
std::optional<IpNetwork> parse_ip_network(std::string_view text);

}  // namespace stator::model
