// Reads the kernel's tables of sockets (proc_net(5)). Its netlink interface is quicker, but the systemd unit forbids that family.
#include "net/socket/peer_account.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdint>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>

namespace stator::net {
namespace {

namespace ip = boost::asio::ip;

// The kernel prints an address as words of 32 bits in the machine's byte order. A socket for IPv6 may have a mapped address.
std::string socket_table_address(const ip::tcp::endpoint& endpoint, bool in_table_of_ipv6) {
  const ip::address address = endpoint.address();
  const ip::address_v6 wide = address.is_v6() ? address.to_v6() : ip::make_address_v6(ip::v4_mapped, address.to_v4());
  const auto bytes = wide.to_bytes();
  std::string text;
  for (size_t at = wide.is_v4_mapped() && !in_table_of_ipv6 ? 12 : 0; at < bytes.size(); at += sizeof(uint32_t)) {
    uint32_t word = 0;
    std::memcpy(&word, &bytes[at], sizeof word);
    text += fmt::format("{:08X}", word);
  }
  return text + fmt::format(":{:04X}", endpoint.port());
}

}  // namespace

bool is_peer_of_own_account(const ip::tcp::socket& socket) {
  boost::system::error_code own_error, peer_error;
  const ip::tcp::endpoint own = socket.local_endpoint(own_error), peer = socket.remote_endpoint(peer_error);
  if (own_error || peer_error) return false;
  for (const bool ipv6 : {false, true}) {
    const std::string ends = " " + socket_table_address(peer, ipv6) + " " + socket_table_address(own, ipv6) + " ";
    std::ifstream table(ipv6 ? "/proc/self/net/tcp6" : "/proc/self/net/tcp");
    for (std::string line; std::getline(table, line);) {
      const size_t found = line.find(ends);
      if (found == std::string::npos) continue;
      std::istringstream fields(line.substr(found + ends.size()));
      std::string state, queues, timer, retransmissions;
      uint64_t account = 0, probes = 0, inode = 0;
      fields >> state >> queues >> timer >> retransmissions >> account >> probes >> inode;
      return inode != 0 && account == ::geteuid();  // a closed socket has no inode, and may appear as root's
    }
  }
  return false;
}

}  // namespace stator::net
