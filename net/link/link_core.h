// LinkCore: what happens on the link's thread: accepting and dialling, which connections make a peer,
// liveness, and the way of messages between connections and handler. Internal to the link.
//
//   link_core.cpp           the thread, the mailbox, the sweep over deadlines
//   link_core_accept.cpp    connections that come in, handshakes, connections for requests alone
//   link_core_peers.cpp     peers: dialling, up, heartbeats, lost
//   link_core_messages.cpp  messages, requests and their replies, calls and their answers
#pragma once

#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "model/backoff.h"
#include "monitoring/log_limiter.h"
#include "net/link/link.h"
#include "net/link/link_connection.h"
#include "net/link/link_mailbox.h"
#include "net/link/link_resolver.h"
#include "net/link/recent_delays.h"
#include "net/link/link_session.h"
#include "net/socket/acceptor.h"
#include "os/time_slice.h"

namespace stator::net {

class LinkCore final : public LinkConnectionOwner {
 public:
  LinkCore(const LinkOptions& options, LinkIdentity identity, LinkHandler& handler);
  ~LinkCore() override { stop(); }

  // --- Any thread
  model::Result<void, ListenError> listen(const LinkOptions& options);  // before run()
  void run();
  void stop();
  uint16_t port() const { return acceptor_.port(); }
  LinkMailbox& mailbox() { return *mailbox_; }
  const LinkStats& stats() const { return stats_; }

  // --- The link's thread
  void set_identity(LinkIdentity identity);
  void set_peers(const std::vector<LinkPeer>& peers);
  void disconnect(model::NodeId node, const std::string& why) { lose(peer_of(node), why); }
  // Like call(), over a connection of its own. `message` is the request, with its deadline.
  void call_address(const LinkAddress& to, OutMessagePtr message, CallDone done);

 private:
  using Connection = std::shared_ptr<LinkConnection>;
  using Connections = std::array<Connection, kLinkClasses>;

  struct Peer {
    model::NodeId node;
    std::optional<LinkAddress> address;  // to be dialled
    // Dialled by us: all three or none.
    Connections out;
    LinkTime dial_at{};
    model::Backoff<> backoff{{}, {}};  // set together with the address
    size_t way = 0;  // to dial it: an index into LinkTls::ways_to_dial()
    LinkTime heartbeat_at{};
    // One heartbeat is timed at a time, so that an outage counts once, however many wait behind it.
    uint64_t timed_heartbeat = 0;  // its correlation; 0: none
    LinkTime timed_since{};
    RecentDelays round_trips;
    RecentDelays arrivals;  // as LinkStats::arrival_ms
    std::shared_ptr<LinkSession> session;  // while it is up
    uint64_t up_boot_epoch = 0;            // of the process that out leads to
    monitoring::LogLimiter failures;
    // Dialled by it.
    Connections in;
    uint64_t in_boot_epoch = 0;
    uint64_t in_session = 0;
    bool in_complete = false;
    LinkTime in_since{};
  };
  struct AddressCall {
    OutMessagePtr message;  // until it is sent
    LinkAddress to;
    LinkTime deadline;
    CallDone done;
    size_t way = 0;              // as Peer::way
    std::string tls_error = {};  // of the last attempt with TLS
  };

  // LinkConnectionOwner
  std::string hello(const LinkConnection& connection) override;
  std::optional<std::string> on_hello(LinkConnection& connection, const LinkHello& hello) override;
  void on_up(const Connection& connection) override;
  void on_message(const Connection& connection, LinkMessage message) override;
  void on_read_finished() override;
  void on_clock(LinkConnection& connection, uint64_t wall_clock_micros) override;
  void on_heartbeat_response(LinkConnection& connection, uint64_t correlation) override;
  void on_drained(LinkConnection& connection) override;
  void on_closed(const Connection& connection) override;

  // link_core.cpp
  void sweep();
  void schedule_sweep(LinkTime now);
  void drain_mailbox();
  void take_tasks(bool alive);
  void shut_down();
  std::vector<Connection> all_connections() const;

  // link_core_accept.cpp
  void accept();
  void on_accepted(boost::asio::ip::tcp::socket socket);
  std::optional<std::string> refusal_of_session(const LinkConnection& connection,
                                                const LinkHello& hello) const;
  void accepted_up(const Connection& connection);
  void accepted_closed(const Connection& connection);
  void sweep_accepted(LinkTime now);
  void end_unproven_connections();
  void log_closed(const LinkConnection& connection);

  // link_core_peers.cpp
  Peer& peer_of(model::NodeId node);
  void dial(Peer& peer, LinkTime now);
  void dialled_up(const Connection& connection);
  void dialled_closed(const Connection& connection);
  void dial_later(Peer& peer, bool refused);
  void come_up(Peer& peer);
  // An empty `why` removes the peer's entry from LinkStats::failures.
  void record_failure(const Peer& peer, const std::string& why);
  void attach_incoming(const Connection& connection);
  void incoming_closed(const Connection& connection);
  // Closes all connections of the peer, and tells the handler where it was up.
  void lose(Peer& peer, const std::string& why);
  void close_outgoing(Peer& peer, const std::string& why);
  void close_incoming(Peer& peer, const std::string& why);
  void sweep_peers(LinkTime now);
  void end_timed_heartbeat(Peer& peer, std::chrono::milliseconds unread) const;
  uint32_t median_delay_ms(RecentDelays Peer::* delays) const;
  std::optional<std::string> silence_of(const Peer& peer, LinkTime now) const;

  // link_core_messages.cpp
  void take_request(const Connection& connection, LinkMessage message);
  void take_answer(const Connection& connection, LinkMessage message);
  void fail_calls(LinkSession& session, const std::string& why);
  void sweep_calls(LinkTime now);
  void address_call_up(const Connection& connection);
  void dial_for_call(AddressCall call);
  bool address_call_closed(const Connection& connection);
  void finish_address_call(const Connection& connection, model::Result<LinkBody, CallError> result);

  const LinkLimits limits_;
  const LinkTls tls_;
  LinkHandler& handler_;
  LinkStats stats_;
  boost::asio::io_context io_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
  Acceptor acceptor_;
  boost::asio::steady_timer sweep_timer_;
  const std::shared_ptr<LinkMailbox> mailbox_;
  std::thread thread_;

  // The link's thread's.
  LinkIdentity identity_;
  bool stopping_ = false;
  bool was_closed_ = false;  // at the last sweep
  bool has_read_ = false;  // since the handler was last told
  os::TimeSlice time_slice_{2500};  // counts the messages that arrive, several for each request
  uint64_t bulk_bytes_ = 0;  // in both directions, when a snapshot was last seen to move
  LinkTime bulk_moved_at_{};
  LinkResolver resolver_;
  std::map<model::NodeId, Peer> peers_;
  std::vector<Connection> unknown_;  // accepted, in their handshake; the oldest first
  std::set<Connection> serving_;     // accepted, for requests alone
  std::map<Connection, AddressCall> address_calls_;
  std::vector<QueuedTask> tasks_;
  uint64_t next_session_ = 1;
  monitoring::LogLimiter garbage_log_;
  monitoring::LogLimiter refusal_log_;
};

}  // namespace stator::net
