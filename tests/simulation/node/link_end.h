// LinkEnd: one process' end of the simulated network, behind net::Link. It keeps the link's promises (net/link/link.h): a peer is
// up once both have greeted, whatever breaks takes the other direction with it, silence ends it, calls are answered once.
//
// One thread does everything, as in the shipped link: it sleeps until the next thing arrives. What others send is a function that
// runs on this thread when its time has come.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "net/link/link.h"
#include "net/link/link_hello.h"
#include "tests/simulation/node/network.h"

namespace stator::simulated {

class LinkEnd : public std::enable_shared_from_this<LinkEnd> {
 public:
  using Task = net::UniqueFunction<void()>;
  using Time = std::chrono::steady_clock::time_point;

  LinkEnd(const net::LinkOptions& options, net::LinkIdentity identity, net::LinkHandler& handler);

  void start();
  void stop();
  // The process is dead: its threads go on for a moment, and nobody hears of it.
  void die(bool told);

  Machine& machine() const { return machine_; }
  bool listens_at(const net::LinkAddress& address) const;
  bool alive() const { return !dead_ && !stopping_; }

  void post(Task task) { arrive(now(), nullptr, std::move(task)); }
  void set_identity(net::LinkIdentity identity);
  void set_peers(const std::vector<net::LinkPeer>& peers);
  void disconnect(model::NodeId node, const std::string& why) { lose(node, peers_.at(node), why); }
  bool connected(model::NodeId node) const;
  bool send(model::NodeId to, net::LinkClass link_class, uint16_t kind, std::string body);
  void call(model::NodeId to, uint16_t kind, std::string body, std::chrono::milliseconds timeout, net::CallDone done);
  void call_address(const net::LinkAddress& to, uint16_t kind, std::string body, std::chrono::milliseconds timeout,
                    net::CallDone done);
  // What a cut held up goes on.
  void resume();

  const net::LinkStats& stats() const { return stats_; }

 private:
  struct Call {
    Nanos deadline;
    net::CallDone done;
  };
  using Calls = std::map<uint64_t, Call>;
  // Connections that the peer dialled.
  struct Incoming {
    uint64_t session = 0;
    net::LinkIdentity identity;
    Nanos answers_until = 0;  // the last answer arrives then
  };
  enum class State : uint8_t { kDown, kDialling, kUp };
  struct Peer {
    std::optional<net::LinkAddress> address;
    std::weak_ptr<LinkEnd> end;
    State state = State::kDown;
    uint64_t session = 0;  // of our connections to it
    net::LinkIdentity identity;
    Nanos dial_at = 0;
    Nanos backoff = 0;
    Nanos deadline = 0;  // of the handshake
    Nanos heard_at = 0;
    Nanos heartbeat_sent = 0;  // of its heartbeat that is under way, which packet loss delays
    Nanos heartbeat_due = 0;
    std::array<Nanos, net::kLinkClasses> sent_until{};  // the last message of each class arrives then
    Calls calls;
    std::optional<Incoming> incoming;
  };
  struct Arrival {
    Nanos at;
    uint64_t order;
    const Machine* from;  // null: from this process
    bool patient;         // a cut holds it up; else it is lost there
    std::unique_ptr<Task> task;
    bool operator>(const Arrival& other) const { return at != other.at ? at > other.at : order > other.order; }
  };

  void run();
  void arrive(Nanos at, const Machine* from, Task task, bool patient = true);
  void sweep();
  void dial(model::NodeId node, Peer& peer);
  void dial_later(Peer& peer, bool refused);
  void lose(model::NodeId node, Peer& peer, const std::string& why);
  void fail(Calls calls, net::CallError::Kind kind, const std::string& why);
  net::LinkHello hello_to(model::NodeId node, uint64_t session) const;

  bool still_dials(model::NodeId node, uint64_t session) const;

  // What others say.
  void greeted(const std::shared_ptr<LinkEnd>& from, const net::LinkHello& hello);
  void welcomed(model::NodeId node, const net::LinkHello& answer);
  void refused(model::NodeId node, uint64_t session, const std::string& why);
  void closed(model::NodeId node, uint64_t theirs, uint64_t ours);
  Incoming* incoming_of(model::NodeId node, uint64_t session);
  void answered(model::NodeId node, uint64_t session, uint64_t correlation, model::Result<std::string, net::CallError> answer);
  void answered_directly(uint64_t correlation, model::Result<std::string, net::CallError> answer);

  // An answer on its way: over the connections of a session, or over one of its own (session 0).
  using Answer = model::Result<std::string, net::CallError>;
  static net::Reply reply_to(net::UniqueFunction<void(Answer)> answer);

  Machine& machine_;
  const net::LinkOptions options_;
  net::LinkIdentity identity_;
  net::LinkHandler& handler_;
  net::LinkStats stats_;
  std::thread thread_;
  Thread* sleeper_ = nullptr;  // the thread, while it waits for the next arrival
  bool stopping_ = false;
  bool dead_ = false;
  std::vector<Arrival> arrivals_;  // a heap, the next one first
  std::deque<Arrival> held_up_;
  uint64_t next_order_ = 0;
  uint64_t next_number_ = 1;  // of sessions and calls
  std::map<model::NodeId, Peer> peers_;
  Calls direct_calls_;
  Nanos next_sweep_ = 0;
  uint64_t sweeps_ = 0;
};

}  // namespace stator::simulated
