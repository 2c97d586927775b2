// Peers that greet each other, and lose each other. Messages: link_messages.cpp.
#include "tests/simulation/node/link_end.h"

#include <algorithm>
#include <functional>

#include "os/wall_clock.h"

namespace stator::simulated {

using net::FrameClass;
using Kind = net::CallError::Kind;

namespace {

constexpr Nanos kSweepMin = 80 * kMillisecond, kSweepMax = 120 * kMillisecond;
constexpr uint64_t kClockSweeps = 4;  // between two looks at a peer's clock

Nanos nanos(std::chrono::milliseconds time) { return time.count() * kMillisecond; }

}  // namespace

LinkEnd::LinkEnd(const net::LinkOptions& options, net::LinkIdentity identity, net::LinkHandler& handler)
    : machine_(here()), options_(options), identity_(std::move(identity)), handler_(handler) {}

bool LinkEnd::listens_at(const net::LinkAddress& address) const {
  return alive() && options_.listen && options_.host == address.host && options_.port == address.port;
}

void LinkEnd::start() {
  Network::get().add(shared_from_this());
  next_sweep_ = now() + draw_between(0, kSweepMax);
  thread_ = std::thread([this] { run(); });
}

void LinkEnd::stop() {
  if (stopping_) return;
  if (!dead_) die(true);
  stopping_ = true;
  if (sleeper_) wake(sleeper_);
  if (thread_.joinable()) thread_.join();
  Network::get().remove(this);
  for (auto& [node, peer] : peers_) fail(std::exchange(peer.calls, {}), Kind::kLost, "the link has stopped");
  fail(std::exchange(direct_calls_, {}), Kind::kLost, "the link has stopped");
  arrivals_.clear();
  held_up_.clear();
}

void LinkEnd::die(bool told) {
  if (std::exchange(dead_, true) || !told) return;
  for (auto& [node, peer] : peers_) {
    const auto end = peer.end.lock();
    if (!end) continue;
    end->arrive(now() + Network::get().weather().delay_max, &machine_,
                [to = end.get(), self = identity_.id, ours = peer.session, theirs = peer.incoming ? peer.incoming->session : 0] {
                  to->closed(self, theirs, ours);
                });
  }
}

// --- the thread

void LinkEnd::run() {
  name_thread(running(), "link");
  while (!stopping_) {
    Nanos next = next_sweep_;
    if (!arrivals_.empty()) next = std::min(next, arrivals_.front().at);
    if (next > now()) {
      sleeper_ = running();
      wait_until(next);
      sleeper_ = nullptr;
      continue;
    }
    if (arrivals_.empty() || arrivals_.front().at > now()) {
      sweep();
      continue;
    }
    std::pop_heap(arrivals_.begin(), arrivals_.end(), std::greater<>());
    Arrival arrival = std::move(arrivals_.back());
    arrivals_.pop_back();
    if (arrival.from && dead_) continue;
    if (arrival.from && Network::get().is_cut(*arrival.from, machine_)) {
      if (arrival.patient) held_up_.push_back(std::move(arrival));
      continue;
    }
    (*arrival.task)();
  }
}

void LinkEnd::arrive(Nanos at, const Machine* from, Task task, bool patient) {
  if (stopping_) return;
  arrivals_.push_back({at, next_order_++, from, patient, std::make_unique<Task>(std::move(task))});
  std::push_heap(arrivals_.begin(), arrivals_.end(), std::greater<>());
  if (sleeper_) wake_by(sleeper_, at);
}

// Behind what was held up comes what was sent after it.
void LinkEnd::resume() {
  if (held_up_.empty()) return;
  std::vector<Arrival> again(std::make_move_iterator(held_up_.begin()), std::make_move_iterator(held_up_.end()));
  held_up_.clear();
  std::sort(arrivals_.begin(), arrivals_.end(), [](const Arrival& a, const Arrival& b) { return b > a; });
  std::vector<Arrival> others;
  const size_t held = again.size();
  for (Arrival& arrival : arrivals_) {
    const bool behind = std::any_of(again.begin(), again.begin() + static_cast<ptrdiff_t>(held),
                                    [&](const Arrival& one) { return one.from == arrival.from; });
    (behind ? again : others).push_back(std::move(arrival));
  }
  arrivals_ = std::move(others);
  Nanos at = now() + Network::get().weather().delay_max;
  for (Arrival& arrival : again) {
    at = std::max(at + kMicrosecond, arrival.at);
    arrive(at, arrival.from, std::move(*arrival.task), arrival.patient);
  }
}

void LinkEnd::sweep() {
  next_sweep_ = now() + draw_between(kSweepMin, kSweepMax);
  if (dead_) return;
  ++sweeps_;
  Calls late;
  const auto take_late = [&](Calls& calls) {
    for (auto it = calls.begin(); it != calls.end();) {
      if (it->second.deadline > now()) {
        ++it;
        continue;
      }
      late.insert(calls.extract(it++));
    }
  };
  for (auto& [node, peer] : peers_) {
    const auto end = peer.end.lock();
    if (end && peer.heartbeat_due == 0) {
      peer.heartbeat_sent = now();
      peer.heartbeat_due = now() + Network::get().retransmission_delay(end->machine_, machine_);
    }
    if (peer.heartbeat_due <= now()) peer.heartbeat_due = 0;
    const Nanos delay = now() - peer.heartbeat_sent;
    const bool heard = end && end->alive() && end->machine_.stands_until <= now() && peer.heartbeat_due == 0 &&
                       !Network::get().is_cut(end->machine_, machine_);
    const bool resumes = now() - peer.heard_at > kSweepMax;  // the look at its clock may have been missed
    if (heard) peer.heard_at = now();
    const bool silent = now() - peer.heard_at > nanos(options_.limits.silence_max);
    if (silent && (peer.state == State::kUp || peer.incoming)) lose(node, peer, "it is silent");
    if (heard && peer.state == State::kUp && (sweeps_ % kClockSweeps == 0 || delay >= kSweepMin || resumes)) {
      const Nanos ahead = end->machine_.wall_clock_ahead - machine_.wall_clock_ahead - delay;
      handler_.peer_clock(node, os::system_clock_micros() + static_cast<uint64_t>(ahead / kMicrosecond));
    }
    if (peer.state == State::kDialling && now() > peer.deadline) dial_later(peer, false);
    if (peer.state == State::kDown && peer.address && now() >= peer.dial_at) dial(node, peer);
    take_late(peer.calls);
  }
  take_late(direct_calls_);
  fail(std::move(late), Kind::kTimeout, "no answer in time");
  handler_.tick(std::chrono::steady_clock::now());
  std::erase_if(peers_, [](const auto& entry) {
    return !entry.second.address && entry.second.state == State::kDown && !entry.second.incoming;
  });
}

void LinkEnd::fail(Calls calls, Kind kind, const std::string& why) {
  for (auto& [number, call] : calls) call.done(model::Failure(net::CallError{kind, why}));
}

// --- peers

void LinkEnd::set_identity(net::LinkIdentity identity) {
  const bool another = identity.cluster_id != identity_.cluster_id || identity.id != identity_.id;
  identity_ = std::move(identity);
  if (!another) return;
  for (auto& [node, peer] : peers_) {
    lose(node, peer, "the cluster or node id of this process has changed");
    peer.dial_at = now();
  }
}

void LinkEnd::set_peers(const std::vector<net::LinkPeer>& peers) {
  for (auto& [node, peer] : peers_) {
    const bool stays = std::any_of(peers.begin(), peers.end(), [&](const net::LinkPeer& p) { return p.node == node; });
    if (stays || !peer.address) continue;
    peer.address.reset();
    lose(node, peer, "it is no longer a peer");
  }
  for (const net::LinkPeer& wanted : peers) {
    if (wanted.node == identity_.id || !wanted.node) continue;
    Peer& peer = peers_[wanted.node];
    if (peer.address == wanted.address) continue;
    if (peer.address) lose(wanted.node, peer, "its address has changed");
    peer.address = wanted.address;
    peer.backoff = 0;
    dial(wanted.node, peer);
  }
}

net::LinkHello LinkEnd::hello_to(model::NodeId node, uint64_t session) const {
  net::LinkHello hello{identity_, node, session};
  hello.identity.wall_clock_micros = os::system_clock_micros();
  return hello;
}

void LinkEnd::dial(model::NodeId node, Peer& peer) {
  const auto end = Network::get().find(*peer.address);
  if (!end) return dial_later(peer, false);
  peer.end = end;
  peer.state = State::kDialling;
  peer.session = next_number_++;
  peer.deadline = now() + nanos(options_.limits.connect_timeout);
  const Network::Weather& weather = Network::get().weather();
  end->arrive(
      now() + 3 * draw_between(weather.delay_min, weather.delay_max), &machine_,
      [to = end.get(), from = shared_from_this(), hello = std::make_shared<net::LinkHello>(hello_to(node, peer.session))] {
        to->greeted(from, *hello);
      },
      false);
}

void LinkEnd::dial_later(Peer& peer, bool refused) {
  const Nanos longest = nanos(options_.limits.backoff_max);
  peer.state = State::kDown;
  peer.backoff = refused ? longest : std::clamp(peer.backoff * 2, nanos(options_.limits.backoff_min), longest);
  peer.dial_at = now() + draw_between(peer.backoff / 2, peer.backoff);
}

bool LinkEnd::still_dials(model::NodeId node, uint64_t session) const {
  const auto peer = peers_.find(node);
  return peer != peers_.end() && peer->second.state == State::kDialling && peer->second.session == session;
}

void LinkEnd::greeted(const std::shared_ptr<LinkEnd>& from, const net::LinkHello& hello) {
  if (!from->still_dials(hello.to, hello.session)) return;  // the end of the connection came right behind it
  const model::NodeId node = hello.identity.id;
  auto reason = net::refusal_of(identity_, hello, {}, FrameClass::kControl);
  if (!reason) reason = handler_.refuse(hello.identity);
  const Network::Weather& weather = Network::get().weather();
  const Nanos at = now() + draw_between(weather.delay_min, weather.delay_max);
  if (reason) {
    const auto refusal = [to = from.get(), node = hello.to, session = hello.session, why = *reason] {
      to->refused(node, session, why);
    };
    return from->arrive(at, &machine_, refusal, false);
  }
  Peer& peer = peers_[node];
  const bool restarted = peer.state == State::kUp && peer.identity.boot_epoch != hello.identity.boot_epoch;
  if (restarted || peer.incoming) lose(node, peer, restarted ? "it was restarted" : "it began anew");
  peer.incoming = Incoming{hello.session, hello.identity};
  peer.heard_at = now();
  if (peer.state != State::kUp) peer.end = from;
  from->arrive(
      at, &machine_,
      [to = from.get(), node = identity_.id, answer = std::make_shared<net::LinkHello>(hello_to(node, hello.session))] {
        to->welcomed(node, *answer);
      },
      false);
  if (peer.address && peer.state == State::kDown) dial(node, peer);  // it is alive
}

void LinkEnd::welcomed(model::NodeId node, const net::LinkHello& answer) {
  const auto found = peers_.find(node);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  if (peer.state != State::kDialling || peer.session != answer.session) return;
  auto reason = net::refusal_of(identity_, answer, node, FrameClass::kControl);
  if (!reason) reason = handler_.refuse(answer.identity);
  if (reason) {
    lose(node, peer, *reason);
    return dial_later(peer, true);
  }
  if (peer.incoming && peer.incoming->identity.boot_epoch != answer.identity.boot_epoch) peer.incoming.reset();
  peer.state = State::kUp;
  peer.identity = answer.identity;
  peer.heard_at = now();
  peer.backoff = 0;
  peer.sent_until = {};
  peer.heartbeat_due = 0;
  ++stats_.peers_up;
  handler_.peer_up(answer.identity);
}

void LinkEnd::refused(model::NodeId node, uint64_t session, const std::string&) {
  const auto peer = peers_.find(node);
  if (peer != peers_.end() && peer->second.state == State::kDialling && peer->second.session == session)
    dial_later(peer->second, true);
}

void LinkEnd::lose(model::NodeId node, Peer& peer, const std::string& why) {
  const bool was_up = peer.state == State::kUp;
  const uint64_t ours = peer.state == State::kDown ? 0 : peer.session;
  const uint64_t theirs = peer.incoming ? peer.incoming->session : 0;
  peer.state = State::kDown;
  peer.incoming.reset();
  Calls calls = std::exchange(peer.calls, {});
  if (const auto end = peer.end.lock(); end && (ours || theirs)) {
    end->arrive(now() + Network::get().weather().delay_max, &machine_,
                [to = end.get(), self = identity_.id, ours, theirs] { to->closed(self, theirs, ours); });
  }
  if (!was_up) return;
  dial_later(peer, false);
  ++stats_.peers_lost;
  handler_.peer_lost(node);
  fail(std::move(calls), Kind::kLost, why);
}

// The peer closed connections: those of the session that we dialled, and those that it dialled.
void LinkEnd::closed(model::NodeId node, uint64_t ours, uint64_t theirs) {
  const auto found = peers_.find(node);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  const bool out = ours != 0 && peer.state != State::kDown && peer.session == ours;
  const bool in = theirs != 0 && peer.incoming && peer.incoming->session == theirs;
  if (!out && !in) return;
  if (!out && peer.state != State::kUp) return peer.incoming.reset();
  lose(node, peer, "it closed the connection");
}

}  // namespace stator::simulated
