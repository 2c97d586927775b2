// How a connection to a host name gets its addresses: from a lookup, which has a timeout of its own, or from an earlier one.
#include <utility>

#include <boost/asio/steady_timer.hpp>

#include "net/link/link_connection.h"
#include "net/link/link_resolver.h"

namespace stator::net {

void LinkConnection::await_addresses(const std::string& host, LinkResolver& resolver) {
  const LinkTime now = std::chrono::steady_clock::now();
  lookup_began_ = now;
  connect_timeout_ = deadline_ - now;
  deadline_ = now + resolver.timeout();
  resolver.resolve(host, shared_from_this());
  auto known = resolver.last_addresses(host);
  if (known.empty()) return;
  // A name server that works comes first, because the peer may have moved.
  constexpr std::chrono::milliseconds kFreshAddressWait{100};
  const auto timer = std::make_shared<boost::asio::steady_timer>(socket_.tcp().get_executor(), kFreshAddressWait);
  timer->async_wait([timer, weak = weak_from_this(), known = std::move(known)](const boost::system::error_code&) {
    if (const auto self = weak.lock()) self->connect(boost::asio::error::timed_out, known);
  });
}

void LinkConnection::connect(const boost::system::error_code& error, const std::vector<boost::asio::ip::address>& found) {
  if (state_ == State::kClosed || !lookup_began_) return;
  const LinkTime now = std::chrono::steady_clock::now();
  lookup_time_ = now - *lookup_began_;
  lookup_began_.reset();
  if (found.empty()) return close(Ending::kBroken, "the DNS lookup failed: " + error.message());
  if (error) lookup_note_ = " (at its last known address, because the DNS lookup failed or is slow)";
  deadline_ = now + connect_timeout_;
  connect_to(found);
}

std::string LinkConnection::timeout_reason() const {
  if (is_looking_up()) return "the DNS lookup timed out";
  return state_ == State::kConnecting ? "the connection timed out" + lookup_note_ : "the handshake timed out";
}

}  // namespace stator::net
