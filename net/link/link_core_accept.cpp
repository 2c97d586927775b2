// Connections that come in: bounded in number, more tightly and with a deadline before they have said who
// they are; the handshake of both ends; connections for requests alone.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>

#include "net/link/link_core.h"
#include "os/wall_clock.h"

namespace stator::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using std::chrono::steady_clock;

using Ending = LinkConnection::Ending;

std::string held_back_text(uint64_t held_back) {
  return held_back == 0 ? "" : " (" + std::to_string(held_back) + " similar lines suppressed)";
}

}  // namespace

// --- Accepting

void LinkCore::accept() {
  acceptor_.accept([this](tcp::socket socket) {
    on_accepted(std::move(socket));
    accept();
  });
}

void LinkCore::on_accepted(tcp::socket socket) {
  size_t known = serving_.size();
  for (const auto& [node, peer] : peers_)
    known += static_cast<size_t>(
        std::count_if(peer.in.begin(), peer.in.end(), [](const auto& c) { return c != nullptr; }));
  if (known + unknown_.size() >= limits_.incoming_max) return count(stats_.accepts_refused);
  // The oldest goes: a handshake among us takes a millisecond, so that whoever is there for long is in no
  // hurry.
  if (unknown_.size() >= limits_.unauthenticated_max) {
    count(stats_.accepts_refused);
    const Connection oldest = unknown_.front();
    oldest->close(Ending::kClosed, "too many connections are waiting for their handshake");
  }
  const auto connection = std::make_shared<LinkConnection>(*this, std::move(socket), stats_, tls_);
  unknown_.push_back(connection);
  connection->start(steady_clock::now() + limits_.handshake_deadline);
}

// --- The handshake

std::string LinkCore::hello(const LinkConnection& connection) {
  LinkHello hello;
  hello.identity = identity_;
  hello.identity.wall_clock_micros = os::system_clock_micros();
  hello.to = connection.expected();
  hello.session = connection.session();
  return encode_hello(hello);
}

std::optional<std::string> LinkCore::on_hello(LinkConnection& connection, const LinkHello& hello) {
  if (!connection.is_secure() && tls_.is_closed()) return std::string(kProofRequired);
  auto reason = refusal_of(identity_, hello, connection.expected(), connection.frame_class());
  if (!reason && connection.end() == LinkConnection::End::kAccepted)
    reason = refusal_of_session(connection, hello);
  if (!reason) reason = handler_.refuse(hello.identity);
  return reason;
}

// One process has one set of connections to us. A later one replaces it; an earlier one is a straggler.
// Connections for requests leave room for those of peers.
std::optional<std::string> LinkCore::refusal_of_session(const LinkConnection& connection,
                                                        const LinkHello& hello) const {
  if (connection.frame_class() == FrameClass::kRequest) {
    if (serving_.size() < limits_.serving_max) return std::nullopt;
    return "too many connections for requests";
  }
  const auto found = peers_.find(hello.identity.id);
  if (found == peers_.end()) return std::nullopt;
  const Peer& peer = found->second;
  if (peer.in_boot_epoch != hello.identity.boot_epoch || hello.session > peer.in_session) return std::nullopt;
  if (hello.session < peer.in_session) return "a newer connection attempt is in progress";
  if (peer.in[static_cast<size_t>(connection.frame_class())] != nullptr)
    return "this connection exists already";
  return std::nullopt;
}

void LinkCore::on_up(const Connection& connection) {
  const bool may_send = same_cluster(identity_, connection->identity());
  const bool requests = connection->frame_class() == FrameClass::kRequest;
  connection->establish(may_send && !requests, requests ? limits_.idle_max : limits_.unacknowledged_max);
  if (connection->end() == LinkConnection::End::kAccepted) return accepted_up(connection);
  if (address_calls_.count(connection) != 0) return address_call_up(connection);
  dialled_up(connection);
}

void LinkCore::accepted_up(const Connection& connection) {
  std::erase(unknown_, connection);
  const auto route = std::make_shared<ReplyRoute>(
      mailbox_, connection, limits_.queue_bytes_max[static_cast<size_t>(LinkClass::kData)], limits_.response_memory);
  connection->set_replies(route);
  connection->set_gauge(route->answers);
  if (connection->frame_class() == FrameClass::kRequest) {
    serving_.insert(connection);
  } else {
    attach_incoming(connection);
  }
}

// --- Ends

void LinkCore::on_closed(const Connection& connection) {
  if (stopping_) return;
  log_closed(*connection);
  if (connection->end() == LinkConnection::End::kAccepted) {
    accepted_closed(connection);
  } else if (!address_call_closed(connection)) {
    dialled_closed(connection);
  }
}

void LinkCore::accepted_closed(const Connection& connection) {
  std::erase(unknown_, connection);
  if (serving_.erase(connection) == 0) incoming_closed(connection);
}

void LinkCore::log_closed(const LinkConnection& connection) {
  const bool accepted = connection.end() == LinkConnection::End::kAccepted;
  if (connection.ending() == Ending::kGarbage) {
    count(stats_.garbage_closes);
    if (const auto held_back = garbage_log_.admit(connection.why_closed()))
      spdlog::warn("link: the connection {} {} is closed: {}{}", accepted ? "from" : "to", connection.where(),
                   connection.why_closed(), held_back_text(*held_back));
  }
  if (connection.ending() != Ending::kRefusedByUs && connection.ending() != Ending::kRefusedByPeer) return;
  count(stats_.handshakes_refused);
  // What we dial is logged with its peer.
  const auto held_back = accepted ? refusal_log_.admit(connection.why_closed()) : std::nullopt;
  if (!held_back) return;
  const char* by = connection.ending() == Ending::kRefusedByUs ? "we refuse" : "is refused by";
  spdlog::warn("link: {} node {} at {}: {}{}", by, connection.identity().id.value, connection.where(),
               connection.why_closed(), held_back_text(*held_back));
}

// Connections that were made while the port was open end when it closes.
void LinkCore::end_unproven_connections() {
  const bool was_closed = std::exchange(was_closed_, tls_.is_closed());
  if (was_closed || !was_closed_) return;
  for (const Connection& connection : all_connections()) {
    if (connection->up() && !connection->is_secure()) connection->close(Ending::kClosed, "the port is being closed to strangers");
  }
}

// --- Deadlines

void LinkCore::sweep_accepted(LinkTime now) {
  std::vector<Connection> overdue;  // closing changes the lists
  for (const Connection& connection : unknown_) {
    if (now > connection->deadline()) overdue.push_back(connection);
  }
  for (const Connection& connection : serving_) {
    const auto blocked = connection->blocked_since();
    const bool unused = connection->replies()->open_count() == 0 && connection->idle();
    if ((unused && now - connection->last_heard() > limits_.idle_max) ||
        (blocked && now - *blocked > limits_.idle_max))
      overdue.push_back(connection);
  }
  for (const Connection& connection : overdue) connection->close(Ending::kClosed, "it timed out");
}

}  // namespace stator::net
