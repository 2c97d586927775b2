// Messages in and out. One-way messages and requests that came go to the handler, answers to the calls that
// wait for them.
#include <boost/asio/post.hpp>
#include <chrono>

#include "model/assert.h"
#include "net/link/link_burst.h"
#include "net/link/link_core.h"

namespace stator::net {
namespace {

using Ending = LinkConnection::Ending;
using Kind = CallError::Kind;

constexpr size_t kData = static_cast<size_t>(LinkClass::kData);

LinkBody body_of(LinkMessage& message) {
  LinkBody body = std::make_shared<const std::string>(std::move(message.body));
  STATOR_ASSERT(reinterpret_cast<uintptr_t>(body->data()) % 8 == 0, "Cap'n Proto reads bodies in place");
  return body;
}

model::Result<LinkBody, CallError> answer_of(LinkMessage& message) {
  return result_of_response(message.header.kind, std::move(message.body));
}

}  // namespace

// --- In

void LinkCore::on_message(const Connection& connection, LinkMessage message) {
  time_slice_.count();
  if (connection->end() == LinkConnection::End::kDialled) return take_answer(connection, std::move(message));
  if (!message.header.has(kFrameOneWay)) return take_request(connection, std::move(message));
  handler_.message(connection->identity(), message.header.kind, body_of(message));
}

void LinkCore::on_read_finished() {
  if (std::exchange(has_read_, true)) return;
  // The other connections that are ready are read first, so that the handler gets one batch from all peers.
  boost::asio::post(io_, [this] {
    has_read_ = false;
    LinkBurst burst;
    const LinkBurst::Use use(burst);
    handler_.read_finished();
  });
}

void LinkCore::on_clock(LinkConnection& connection, uint64_t wall_clock_micros) {
  handler_.peer_clock(connection.identity().id, wall_clock_micros);
}

void LinkCore::take_request(const Connection& connection, LinkMessage message) {
  const std::shared_ptr<ReplyRoute>& route = connection->replies();
  if (message.deadline <= std::chrono::steady_clock::now()) {
    stats_.expired_requests.fetch_add(1, std::memory_order_relaxed);
    return;  // nobody waits for an answer any more
  }
  const uint64_t correlation = message.header.correlation;
  if (!route->open(correlation))
    return connection->close(Ending::kGarbage, "a request with the correlation id of another");
  Reply reply = LinkMailbox::make_reply(route, correlation, message.header.kind);
  if (route->open_count() > limits_.requests_max)
    return reply(model::Failure(std::string("this connection has too many unanswered requests")));
  handler_.request(connection->identity(), message.header.kind, body_of(message), message.deadline,
                   std::move(reply));
}

void LinkCore::take_answer(const Connection& connection, LinkMessage message) {
  if (address_calls_.count(connection) != 0) {
    finish_address_call(connection, answer_of(message));
    return;
  }
  const auto peer = peers_.find(connection->expected());
  if (peer == peers_.end() || peer->second.session == nullptr) return;
  if (auto done = peer->second.session->finish(message.header.correlation)) (*done)(answer_of(message));
}

// --- Calls that end without an answer

void LinkCore::fail_calls(LinkSession& session, const std::string& why) {
  session.connections = {};
  for (PendingCall& call : session.end()) call.done(model::Failure(CallError{Kind::kLost, why}));
}

void LinkCore::sweep_calls(LinkTime now) {
  std::vector<CallDone> late;
  for (auto& [node, peer] : peers_) {
    if (peer.session != nullptr) peer.session->take_late(now, late);
  }
  for (CallDone& done : late) done(model::Failure(CallError{Kind::kTimeout, "no answer in time"}));

  std::vector<Connection> overdue;
  for (const auto& [connection, call] : address_calls_) {
    const bool expired = !connection->is_looking_up() && now >= call.deadline + connection->lookup_time();
    if (expired || (!connection->up() && now >= connection->deadline()))
      overdue.push_back(connection);
  }
  for (const Connection& connection : overdue) {
    const bool sent = address_calls_.at(connection).message == nullptr;
    const std::string why = connection->was_connected() ? "the connection timed out" : connection->timeout_reason();
    finish_address_call(connection,
                        model::Failure(sent ? CallError{Kind::kTimeout, "no answer in time"}
                                            : CallError{Kind::kNotConnected, why}));
  }
}

// --- Calls over connections of their own

void LinkCore::call_address(const LinkAddress& to, OutMessagePtr message, CallDone done) {
  if (message->body.size() > kMessageBytesMax)
    return done(model::Failure(CallError{Kind::kTooLarge, "the request is larger than a message may be"}));
  if (address_calls_.size() >= limits_.address_calls_max)
    return done(model::Failure(CallError{Kind::kFull, "too many calls over dedicated connections"}));
  const LinkTime deadline = message->deadline;
  dial_for_call({std::move(message), to, deadline, std::move(done)});
}

void LinkCore::dial_for_call(AddressCall call) {
  const std::vector<LinkDialling> ways = tls_.ways_to_dial();
  const LinkTime now = std::chrono::steady_clock::now();
  const auto connection = std::make_shared<LinkConnection>(*this, io_, stats_, FrameClass::kRequest, model::NodeId(),
                                                           next_session_++, ways[call.way % ways.size()]);
  const LinkAddress to = call.to;
  address_calls_.emplace(connection, std::move(call));
  connection->dial(to, resolver_, now + limits_.connect_timeout, limits_.handshake_deadline);
}

void LinkCore::address_call_up(const Connection& connection) {
  AddressCall& call = address_calls_.at(connection);
  call.message->deadline = call.deadline + connection->lookup_time();
  call.message->correlation = mailbox_->next_correlation();
  connection->push(std::move(call.message));
  connection->flush();
}

bool LinkCore::address_call_closed(const Connection& connection) {
  const auto found = address_calls_.find(connection);
  if (found == address_calls_.end()) return false;
  const bool refused =
      connection->ending() == Ending::kRefusedByUs || connection->ending() == Ending::kRefusedByPeer;
  // Nothing was sent yet, so the node is asked in the next way.
  const bool way_failed = connection->lacked_proof() || (!refused && connection->was_connected() && connection->is_secure());
  if (way_failed && found->second.message != nullptr && found->second.way + 1 < tls_.ways_to_dial().size()) {
    AddressCall call = std::move(found->second);
    call.deadline += connection->lookup_time();
    if (connection->is_secure()) call.tls_error = connection->why_closed();
    ++call.way;
    address_calls_.erase(found);
    dial_for_call(std::move(call));
    return true;
  }
  const Kind kind = refused                            ? Kind::kRefused
                    : found->second.message == nullptr ? Kind::kLost
                                                       : Kind::kNotConnected;
  const bool in_handshake = kind == Kind::kNotConnected && connection->was_connected();
  std::string why = connection->why_closed();
  if (in_handshake && !connection->is_secure() && !found->second.tls_error.empty())
    why = found->second.tls_error + ", and without TLS: " + why;
  if (in_handshake) why.insert(0, "it is running, but the handshake failed: ");
  finish_address_call(connection, model::Failure(CallError{kind, why}));
  return true;
}

void LinkCore::finish_address_call(const Connection& connection, model::Result<LinkBody, CallError> result) {
  auto node = address_calls_.extract(connection);
  STATOR_ASSERT(!node.empty(), "a call ends once");
  connection->close(Ending::kClosed, "its call is done");
  node.mapped().done(std::move(result));
}

}  // namespace stator::net
