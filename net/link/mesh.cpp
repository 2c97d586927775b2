// Puts messages into envelopes, passes on those of other nodes, and unpacks those for this one. PeerRoutes chooses the routes.
#include "net/link/mesh.h"

#include <spdlog/spdlog.h>

#include <atomic>
#include <optional>
#include <utility>

#include "monitoring/log_limiter.h"
#include "net/link/link_hello.h"
#include "net/link/peer_routes.h"
#include "os/published.h"
#include "os/wall_clock.h"

namespace stator::net {

// On the link's thread, except where noted. It uses the link only for peers that are up, so not before Mesh::start() has
// returned.
class Mesh::Switch final : public LinkHandler, private PeerRoutes::Effects {
 public:
  using Clock = std::chrono::steady_clock;
  struct Detour {
    model::NodeId from, to, relay;
    uint64_t tunnel = 0;

    std::string wrap(LinkClass link_class, uint16_t kind, std::string body) const {
      return encode_relay_message(
          {.from = from, .to = to, .tunnel = tunnel, .link_class = link_class, .kind = kind, .body = std::move(body)});
    }
  };

  Switch(Mesh& mesh, const LinkOptions& options, LinkIdentity identity, LinkHandler& owner)
      : mesh_(mesh),
        owner_(owner),
        features_(kReadsRelayMessages | (options.tls.mode == LinkTlsMode::kRequired ? kRequiresLinkTls : 0)),
        routes_(with_features(std::move(identity)), options.limits.silence_max, *this, owner) {}

  PeerRoutes& routes() { return routes_; }

  // These three on any thread.
  LinkIdentity with_features(LinkIdentity identity) const {
    identity.features |= features_;
    return identity;
  }
  auto detours() const { return detours_.get(); }
  std::optional<Detour> detour_to(model::NodeId peer) const {
    if (!has_detours_.load(std::memory_order_acquire)) return std::nullopt;
    const auto all = detours_.get();
    const auto found = all->find(peer);
    return found == all->end() ? std::nullopt : std::optional(found->second);
  }

  std::optional<std::string> refuse(const LinkIdentity& peer) override { return owner_.refuse(peer); }
  void cluster_replaced(const std::string& address) override { owner_.cluster_replaced(address); }
  void peer_up(const LinkIdentity& peer) override { routes_.on_link_up(peer, Clock::now()); }
  void peer_lost(model::NodeId peer) override { routes_.on_link_lost(peer, Clock::now()); }
  void peer_clock(model::NodeId peer, uint64_t micros) override { routes_.on_heartbeat(peer, micros, Clock::now()); }
  void read_finished() override { owner_.read_finished(); }

  void tick(Clock::time_point now) override {
    routes_.tick(now);
    owner_.tick(now);
  }

  void drained(model::NodeId peer, LinkClass link_class) override {
    owner_.drained(peer, link_class);
    for (const auto all = detours_.get(); const auto& [node, detour] : *all) {
      if (detour.relay == peer) owner_.drained(node, link_class);
    }
  }

  void message(const LinkIdentity& from, uint16_t kind, LinkBody body) override {
    if (kind != kRelayKind) return owner_.message(from, kind, std::move(body));
    auto envelope = read_envelope(from, *body);
    if (!envelope.ok()) return log_dropped(from.id, envelope.error());
    if (envelope->to != routes_.self().id) return pass_message(*envelope, *body);
    if (envelope->type != RelayMessage::Type::kPayload) return routes_.on_message(*envelope, from.id, Clock::now());
    if (const LinkIdentity* sender = routes_.sender_of(*envelope, from.id))
      owner_.message(*sender, envelope->kind, std::make_shared<const std::string>(std::move(envelope->body)));
  }

  void request(const LinkIdentity& from, uint16_t kind, LinkBody body, Clock::time_point deadline, Reply reply) override {
    if (kind != kRelayKind) return owner_.request(from, kind, std::move(body), deadline, std::move(reply));
    auto envelope = read_envelope(from, *body);
    if (!envelope.ok()) return reply(model::Failure(envelope.error()));
    if (envelope->to != routes_.self().id) return pass_request(*envelope, *body, deadline, std::move(reply));
    const LinkIdentity* sender = routes_.sender_of(*envelope, from.id);
    if (sender == nullptr) return reply(model::Failure(std::string("the tunnel is not open")));
    owner_.request(*sender, envelope->kind, std::make_shared<const std::string>(std::move(envelope->body)), deadline,
                   std::move(reply));
  }

 private:
  model::Result<RelayMessage, std::string> read_envelope(const LinkIdentity& from, const std::string& bytes) const {
    if (!from.id || !same_cluster(routes_.self(), from)) return model::Failure(std::string("only members may use a relay"));
    auto envelope = decode_relay_message(bytes);
    // This also limits a route to one relay.
    if (envelope.ok() && envelope->to != routes_.self().id && envelope->from != from.id)
      return model::Failure(std::string("the envelope names another sender"));
    return envelope;
  }

  bool joins_ends_of(const RelayMessage& envelope) const {
    return routes_.is_neighbour(envelope.from) && routes_.is_neighbour(envelope.to);
  }

  // The sender cannot see that a message ends here, so its tunnel is closed as a connection would be. The exception is a full
  // queue of appends or snapshots, which Raft sends again: closing would only add to the load.
  void pass_message(const RelayMessage& envelope, const std::string& bytes) {
    if (joins_ends_of(envelope)) {
      const bool queued = mesh_.link_->send(envelope.to, envelope.link_class, kRelayKind, bytes);
      if (queued || envelope.link_class != LinkClass::kControl) return;
    }
    if (envelope.tunnel == 0 || envelope.type == RelayMessage::Type::kClose || !routes_.is_neighbour(envelope.from)) return;
    transmit(envelope.from,
             {.type = RelayMessage::Type::kClose, .from = envelope.to, .to = envelope.from, .tunnel = envelope.tunnel});
  }

  void pass_request(const RelayMessage& envelope, const std::string& bytes, Clock::time_point deadline, Reply reply) {
    if (!joins_ends_of(envelope)) return reply(model::Failure(std::string("the relay does not reach both nodes")));
    auto pass_back = [reply = std::move(reply)](model::Result<LinkBody, CallError> response) mutable {
      if (response.ok()) return reply(std::string(**response));
      // A refusal would promise that nothing was done. Dropping the reply tells the caller that the outcome is unknown.
      const CallError::Kind kind = response.error().kind;
      if (kind == CallError::Kind::kLost || kind == CallError::Kind::kTimeout) return reply.reset();
      reply(model::Failure(response.error().text));
    };
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now());
    mesh_.link_->call(envelope.to, kRelayKind, bytes, left, std::move(pass_back));
  }

  void transmit(model::NodeId neighbour, const RelayMessage& message) override {
    mesh_.link_->send(neighbour, LinkClass::kControl, kRelayKind, encode_relay_message(message));
  }

  void disconnect(model::NodeId peer) override { mesh_.link_->disconnect(peer, "the route through another node works better"); }

  void route(model::NodeId peer, model::NodeId relay, uint64_t tunnel) override {
    auto all = *detours_.get();
    if (tunnel == 0) {
      all.erase(peer);
      spdlog::info("link: node {} is no longer reached through a relay", peer.value);
    } else {
      all[peer] = {routes_.self().id, peer, relay, tunnel};
      spdlog::warn("link: node {} is reached through node {}, because the direct link does not work", peer.value, relay.value);
    }
    has_detours_.store(!all.empty(), std::memory_order_release);
    detours_.set(std::move(all));
  }

  void log_dropped(model::NodeId sender, const std::string& why) override {
    if (drop_log_.admit(why)) spdlog::warn("link: a relayed message of node {} is refused: {}", sender.value, why);
  }

  uint64_t wall_clock_micros() override { return os::system_clock_micros(); }

  Mesh& mesh_;
  LinkHandler& owner_;
  const uint64_t features_;
  PeerRoutes routes_;
  monitoring::LogLimiter drop_log_;
  os::Published<std::map<model::NodeId, Detour>> detours_;
  std::atomic<bool> has_detours_{false};  // saves senders the lock of detours_ while all links work
};

Mesh::Mesh() = default;

// The link's thread reads link_, so it has to end first.
Mesh::~Mesh() {
  if (link_) link_->stop();
}

model::Result<std::unique_ptr<Mesh>, ListenError> Mesh::start(LinkOptions options, LinkIdentity identity, LinkHandler& handler) {
  std::unique_ptr<Mesh> mesh(new Mesh());
  mesh->switch_ = std::make_unique<Switch>(*mesh, options, std::move(identity), handler);
  auto link = Link::start(std::move(options), mesh->switch_->routes().self(), *mesh->switch_);
  if (!link.ok()) return model::Failure(std::move(link).error());
  mesh->link_ = std::move(*link);
  return mesh;
}

void Mesh::set_identity(LinkIdentity identity) {
  LinkIdentity self = switch_->with_features(std::move(identity));
  post([this, self] { switch_->routes().set_identity(self, Switch::Clock::now()); });
  link_->set_identity(std::move(self));
}

void Mesh::set_peers(std::vector<LinkPeer> peers) {
  post([this, peers] { switch_->routes().set_peers(peers, Switch::Clock::now()); });
  link_->set_peers(std::move(peers));
}

bool Mesh::send(model::NodeId to, LinkClass link_class, uint16_t kind, std::string body) {
  const auto detour = switch_->detour_to(to);
  if (!detour) return link_->send(to, link_class, kind, std::move(body));
  return link_->send(detour->relay, link_class, kRelayKind, detour->wrap(link_class, kind, std::move(body)));
}

void Mesh::call(model::NodeId to, uint16_t kind, std::string body, std::chrono::milliseconds timeout, CallDone done) {
  const auto detour = switch_->detour_to(to);
  if (!detour) return link_->call(to, kind, std::move(body), timeout, std::move(done));
  link_->call(detour->relay, kRelayKind, detour->wrap(LinkClass::kData, kind, std::move(body)), timeout, std::move(done));
}

bool Mesh::connected(model::NodeId to) const {
  const auto detour = switch_->detour_to(to);
  return link_->connected(detour ? detour->relay : to);
}

std::map<model::NodeId, model::NodeId> Mesh::relays() const {
  std::map<model::NodeId, model::NodeId> relays;
  for (const auto all = switch_->detours(); const auto& [peer, detour] : *all) relays.emplace(peer, detour.relay);
  return relays;
}

}  // namespace stator::net
