// Acceptor: a listening port and the accepting of its connections, for the HTTP server and both links. Once its io_context runs,
// only that thread may use it, except for port().
#pragma once

#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "model/result.h"
#include "net/socket/listen_error.h"

namespace stator::net {

class Acceptor {
 public:
  explicit Acceptor(boost::asio::io_context& io, std::chrono::milliseconds error_pause = std::chrono::milliseconds(100))
      : socket_(io), timer_(io), error_pause_(error_pause) {}

  // Binds and listens; `port` 0: one that is free. `host` is an address, or a name, which may take a while to
  // resolve.
  model::Result<void, ListenError> open(const std::string& host, uint16_t port);
  // Calls `accepted` with the next connection, unless close() comes first. It retries after errors.
  void accept(std::function<void(boost::asio::ip::tcp::socket)> accepted);
  void close();

  bool is_open() const { return socket_.is_open(); }
  uint16_t port() const { return port_; }
  boost::asio::ip::tcp::acceptor& socket() { return socket_; }

 private:
  boost::asio::ip::tcp::acceptor socket_;
  boost::asio::steady_timer timer_;
  const std::chrono::milliseconds error_pause_;
  uint16_t port_ = 0;
};

}  // namespace stator::net
