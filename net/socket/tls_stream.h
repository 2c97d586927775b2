// TlsStream: TLS on a connected socket that does not block. Each call does what it can at once; where it says would_block, the
// caller waits for the socket and calls again. The process ignores SIGPIPE (cli/main.cpp). Any thread, so that one may write
// while another reads.
#pragma once

#include <boost/asio/buffer.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "net/socket/tls_context.h"
#include "os/mutex.h"

struct ssl_st;

namespace stator::net {

class TlsStream {
 public:
  enum class Side : uint8_t { kServer, kClient };
  // Keeps the descriptor's number, and leaves closing to its owner: no call after that.
  // A client offers the first of `shared_keys`, and a server accepts any of them. If the two have that key in common, it takes
  // the place of both certificates (RFC 8446, section 2.2).
  TlsStream(TlsContext context, int descriptor, Side side, std::vector<std::string> shared_keys = {});

  // Until it says no more would_block.
  void handshake(boost::system::error_code& error);
  // What there is, up to the buffer's size. eof: the other side has ended it, in order or not.
  size_t read(boost::asio::mutable_buffer to, boost::system::error_code& error);
  // A part of the buffers, from their begin. After would_block the next call begins with the same bytes.
  size_t write(std::span<const boost::asio::const_buffer> from, boost::system::error_code& error);
  // Whether read() has something without the socket being readable.
  bool has_pending() const;
  // What the last handshake() or read() that would block waits for.
  bool waits_to_write() const;
  // Tells the other side that this was all. Does not wait.
  void end();

  // After the handshake: whether the other side's certificate is valid now and issued by one of `authorities` (PEM). The error
  // says why not.
  model::Result<void, std::string> check_peer(const std::string& authorities) const;

  // After a failed handshake, returns why this side rejected the other side's certificate, or an empty text if it did not.
  std::string certificate_error() const;
  // Of a handshake that failed: somebody speaks plain HTTP.
  bool met_http() const { return met_http_; }

 private:
  struct Free {
    void operator()(ssl_st* tls) const;
  };
  void take_error(int result, boost::system::error_code& error) REQUIRES(mutex_);

  std::vector<std::string> shared_keys_;  // constant; OpenSSL's callbacks read them
  mutable os::Mutex mutex_;
  const std::unique_ptr<ssl_st, Free> tls_ GUARDED_BY(mutex_);
  bool waits_to_write_ GUARDED_BY(mutex_) = false;
  bool met_http_ = false;
  bool broken_ GUARDED_BY(mutex_) = false;  // OpenSSL is not to be called again
};

}  // namespace stator::net
