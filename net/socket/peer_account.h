// Finds out which account owns the other end of a TCP connection within this machine. Blocking, but only on the kernel.
#pragma once

#include <boost/asio/ip/tcp.hpp>

namespace stator::net {

// False if the other end is on another machine, has been closed, or cannot be examined.
bool is_peer_of_own_account(const boost::asio::ip::tcp::socket& socket);

}  // namespace stator::net
