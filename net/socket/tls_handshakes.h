// TlsHandshakes: the handshakes of a server's new connections, on a thread of their own: they take a thousand times as long as
// reading a request, and nobody who is connected waits for them.
#pragma once

#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <thread>

#include "net/socket/tls_context.h"
#include "net/socket/tls_stream.h"
#include "net/socket/trusted_proxies.h"

namespace stator::net {

class TlsHandshakes {
 public:
  using Tcp = boost::asio::ip::tcp;
  // The connection's descriptor, which is the callee's now. `tls` null: it came to nothing, and there is none (-1). On the
  // thread of the handshakes. `client` is the address that a trusted proxy has sent before the handshake, or empty.
  using Done = std::function<void(int descriptor, std::unique_ptr<TlsStream> tls, std::string client)>;

  // If more than `pending_max` handshakes are under way, the oldest is given up.
  TlsHandshakes(std::shared_ptr<TlsCredentials> credentials, std::chrono::milliseconds deadline, size_t pending_max,
                TrustedProxies proxies, const std::string& thread_name);
  ~TlsHandshakes();  // stops
  TlsHandshakes(const TlsHandshakes&) = delete;
  TlsHandshakes& operator=(const TlsHandshakes&) = delete;

  // Any thread. `done` is called once, unless this is stopped before.
  void begin(Tcp::socket socket, Done done);
  void stop();

 private:
  class Handshake;

  const std::shared_ptr<TlsCredentials> credentials_;
  const std::chrono::milliseconds deadline_;
  const size_t pending_max_;
  const TrustedProxies proxies_;
  std::list<Handshake*> pending_;  // the oldest first; belongs to the thread, and outlives io_, which owns the handshakes
  boost::asio::io_context io_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
  std::thread thread_;
};

}  // namespace stator::net
