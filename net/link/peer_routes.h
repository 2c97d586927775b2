// PeerRoutes: decides for each peer whether it is reached directly or in a tunnel through one other peer, and agrees on that with
// the peer. It has no socket and reads no clock. Internal to Mesh; on the link's thread.
//
//          the link is lost           a ping returns through a relay: open, accept
//   direct ────────────────▶ no route ───────────────────────────────────────────▶ tunnel
//    │ ▲ ◀────────────────            ◀───────────────────────────────────────────  │ ▲
//    │ │    it reconnects                    a hop is lost, or silence              │ │
//    │ └──────────────── the link has worked for the hold time ─────────────────────┘ │
//    └────────────────── the link loses the race (route_race.h): open, accept ────────┘
//
// Messages can be lost when the route changes, so the owners at both ends see each change as peer_lost() and peer_up().
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/link/link.h"
#include "net/link/relay_message.h"
#include "net/link/route_race.h"

namespace stator::net {

class PeerRoutes {
 public:
  using Time = std::chrono::steady_clock::time_point;

  class Effects {
   public:
    virtual ~Effects() = default;
    virtual void transmit(model::NodeId neighbour, const RelayMessage& message) = 0;
    // Closes the direct link, and calls on_link_lost() before it returns.
    virtual void disconnect(model::NodeId peer) = 0;
    // From now on, traffic for `peer` takes this tunnel, or the direct link if `tunnel` is 0.
    virtual void route(model::NodeId peer, model::NodeId relay, uint64_t tunnel) = 0;
    virtual void log_dropped(model::NodeId sender, const std::string& why) = 0;
    virtual uint64_t wall_clock_micros() = 0;
  };

  PeerRoutes(LinkIdentity self, std::chrono::milliseconds silence_max, Effects& effects, LinkHandler& owner);

  const LinkIdentity& self() const { return self_; }
  // Whether envelopes may be exchanged with this peer: it reads them, and its direct link is in use.
  bool is_neighbour(model::NodeId node) const;
  // Who sent a payload that `relay` has delivered; null unless it belongs to an open tunnel through that relay.
  const LinkIdentity* sender_of(const RelayMessage& message, model::NodeId relay) const;

  void set_identity(LinkIdentity self, Time now);
  void set_peers(const std::vector<LinkPeer>& peers, Time now);
  void on_link_up(const LinkIdentity& identity, Time now);
  void on_link_lost(model::NodeId node, Time now);
  void on_heartbeat(model::NodeId node, uint64_t wall_clock_micros, Time now);
  // Anything but a payload. `via` is the relay, or the sender itself.
  void on_message(const RelayMessage& message, model::NodeId via, Time now);
  void tick(Time now);

 private:
  struct Tunnel {
    uint64_t number = 0;
    model::NodeId relay;
    LinkIdentity identity;
    std::chrono::milliseconds hold{0};
    Time::duration silence{0};
  };
  // An open that has not been accepted yet. Its number is Peer::latest_tunnel.
  struct Proposal {
    model::NodeId relay;
    std::chrono::milliseconds hold{0};
    Time deadline;
  };
  // Why a peer without a route is looked for.
  enum class Search : uint8_t {
    kRoutine,  // it is probably down
    kSighted,  // it has responded through a relay, but may be about to connect
    kFailure,  // its route has just failed
  };
  struct Peer {
    model::NodeId node;
    std::optional<LinkIdentity> direct;  // while the link is up, even if it is bypassed
    std::optional<Tunnel> tunnel;
    std::optional<Proposal> proposal;
    uint64_t latest_tunnel = 0;  // the highest number that either end has proposed

    Search search = Search::kRoutine;  // of the pings that are under way
    Search next_search = Search::kRoutine;
    Time ping_at{};         // when a ping is sent even though the last one has not returned
    size_t relay_turn = 0;  // chooses among the possible relays

    RouteRace race;
    Time race_until{};
    Time overtaken_at{};
    Time heartbeat_at{};
    uint64_t heartbeat_micros = 0;  // the timestamp of that heartbeat

    std::chrono::milliseconds last_hold{0};
    Time probation_until{};  // if the link fails before, it has failed repeatedly
  };

  Peer* find(model::NodeId node);
  bool may_relay(model::NodeId node) const;
  std::vector<model::NodeId> possible_relays(const Peer& peer) const;
  void send(model::NodeId to, model::NodeId via, RelayMessage message);
  std::string hello_to(model::NodeId node);
  std::optional<LinkIdentity> check_hello(const RelayMessage& message);

  void search(Peer& peer, Time now);
  void race(Peer& peer, Time now);
  void on_ping(const RelayMessage& ping, model::NodeId via);
  void on_direct_pong(Peer& peer, const RelayMessage& pong, Time now);
  void on_relayed_pong(Peer& peer, const RelayMessage& pong, model::NodeId relay, Time now);
  void propose(Peer& peer, model::NodeId relay, bool link_failed, Time now);
  void on_open(const RelayMessage& open, model::NodeId relay, Time now);
  void on_accept(Peer& peer, const RelayMessage& accept, model::NodeId relay, Time now);
  void begin_tunnel(Peer& peer, Tunnel tunnel, Time now);
  void end_tunnel(Peer& peer, Time now);

  const std::chrono::milliseconds silence_max_;
  Effects& effects_;
  LinkHandler& owner_;
  LinkIdentity self_;
  std::map<model::NodeId, Peer> peers_;
  Time ticked_at_{};
};

}  // namespace stator::net
