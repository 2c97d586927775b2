// Messages, requests and answers between LinkEnds (link_end.h), and net::Link as the shipped code knows it.
#include "net/link/link.h"
#include "net/link/link_burst.h"
#include "net/link/relay_message.h"
#include "tests/simulation/node/link_end.h"
#include "tests/simulation/node/scale/meter.h"

namespace stator::simulated {

using net::FrameClass;
using Kind = net::CallError::Kind;

namespace {

// When what is sent now arrives: after what was sent before it, which arrives `until` then.
Nanos arrival_behind(Nanos& until, const Machine& from, const Machine& to) {
  const Network::Weather& weather = Network::get().weather();
  Nanos at = now() + draw_between(weather.delay_min, weather.delay_max);
  if (weather.lost != 0 && chance(weather.lost)) at += weather.resent_after;
  at += Network::get().retransmission_delay(from, to);
  return until = std::max(at, until + 1);
}

net::LinkBody body_of(std::string body) {
  note(body.data(), body.size());
  Network::get().count(body.size());
  Meter::sent(here(), body.size());
  return std::make_shared<const std::string>(std::move(body));
}

LinkEnd::Time time_of(Nanos at) {
  return std::chrono::steady_clock::now() + std::chrono::nanoseconds(at - now());
}

}  // namespace

bool LinkEnd::connected(model::NodeId node) const {
  const auto peer = peers_.find(node);
  return peer != peers_.end() && peer->second.state == State::kUp;
}

LinkEnd::Incoming* LinkEnd::incoming_of(model::NodeId node, uint64_t session) {
  const auto peer = peers_.find(node);
  if (peer == peers_.end() || !peer->second.incoming || peer->second.incoming->session != session) return nullptr;
  return &*peer->second.incoming;
}

bool LinkEnd::send(model::NodeId to, net::LinkClass link_class, uint16_t kind, std::string body) {
  if (!connected(to) || dead_ || body.size() > net::kMessageBytesMax) return false;
  Peer& peer = peers_.at(to);
  const auto end = peer.end.lock();
  if (!end || !net::same_cluster(identity_, peer.identity)) return false;
  if (kind == net::kRelayKind && Network::get().forbids_tunnels() &&
      net::decode_relay_message(body)->type == net::RelayMessage::Type::kOpen)
    return false;
  end->arrive(arrival_behind(peer.sent_until[static_cast<size_t>(link_class)], machine_, end->machine_), &machine_,
              [to = end.get(), self = identity_.id, session = peer.session, kind, body = body_of(std::move(body))] {
                if (Incoming* from = to->incoming_of(self, session)) to->handler_.message(from->identity, kind, body);
                to->handler_.read_finished();
              });
  return true;
}

net::Reply LinkEnd::reply_to(net::UniqueFunction<void(Answer)> answer) {
  struct Once {
    explicit Once(net::UniqueFunction<void(Answer)> to) : answer(std::move(to)) {}
    Once(Once&&) = default;
    ~Once() {
      if (answer) answer(model::Failure(net::CallError{Kind::kLost, "there will be no answer"}));
    }
    void operator()(model::Result<std::string, std::string> result) {
      auto told = std::move(answer);
      if (!result.ok()) return told(model::Failure(net::CallError{Kind::kRefused, std::move(result.error())}));
      told(std::move(*result));
    }
    net::UniqueFunction<void(Answer)> answer;
  };
  return Once(std::move(answer));
}

void LinkEnd::call(model::NodeId to, uint16_t kind, std::string body, std::chrono::milliseconds timeout, net::CallDone done) {
  const auto end = connected(to) && !dead_ ? peers_.at(to).end.lock() : nullptr;
  if (!end) {
    return post([done = std::make_shared<net::CallDone>(std::move(done))] {
      (*done)(model::Failure(net::CallError{Kind::kNotConnected, "there is no connection"}));
    });
  }
  Peer& peer = peers_.at(to);
  const uint64_t number = next_number_++;
  const Nanos deadline = now() + timeout.count() * kMillisecond;
  peer.calls.emplace(number, Call{deadline, std::move(done)});
  const auto request = [target = end.get(), node = to, self = identity_.id, from = weak_from_this(), session = peer.session,
                        number, kind, deadline, body = body_of(std::move(body))] {
    Incoming* caller = target->incoming_of(self, session);
    if (!caller || deadline <= now()) return;
    auto answer = [server = target->weak_from_this(), node, self, from, session, number](Answer result) {
      const auto here = server.lock();
      const auto there = from.lock();
      Incoming* caller = here && there && here->alive() ? here->incoming_of(self, session) : nullptr;
      if (!caller) return;
      if (result.ok()) note(result->data(), result->size());
      Meter::sent(here->machine_, result.ok() ? result->size() : 0);
      there->arrive(arrival_behind(caller->answers_until, here->machine_, there->machine_), &here->machine_,
                    [to = there.get(), node, session, number, held = std::make_shared<Answer>(std::move(result))] {
                      to->answered(node, session, number, std::move(*held));
                    });
    };
    target->handler_.request(caller->identity, kind, body, time_of(deadline), reply_to(std::move(answer)));
    target->handler_.read_finished();
  };
  end->arrive(arrival_behind(peer.sent_until[static_cast<size_t>(net::LinkClass::kData)], machine_, end->machine_), &machine_,
              request);
}

void LinkEnd::answered(model::NodeId node, uint64_t session, uint64_t number, Answer answer) {
  const auto peer = peers_.find(node);
  if (peer == peers_.end() || peer->second.session != session) return;
  auto call = peer->second.calls.extract(number);
  if (call.empty()) return;  // it was late
  if (!answer.ok()) return call.mapped().done(model::Failure(std::move(answer.error())));
  call.mapped().done(std::make_shared<const std::string>(std::move(*answer)));
}

void LinkEnd::call_address(const net::LinkAddress& to, uint16_t kind, std::string body, std::chrono::milliseconds timeout,
                           net::CallDone done) {
  const uint64_t number = next_number_++;
  const Nanos deadline = now() + timeout.count() * kMillisecond;
  direct_calls_.emplace(number, Call{deadline, std::move(done)});
  const Network::Weather& weather = Network::get().weather();
  const auto end = Network::get().find(to);
  if (!end) {
    return arrive(now() + 2 * weather.delay_max, nullptr, [this, number] {
      answered_directly(number, model::Failure(net::CallError{Kind::kNotConnected, "connection refused"}));
    });
  }
  const auto request = [target = end.get(), from = weak_from_this(), number, kind, deadline, body = body_of(std::move(body)),
                        hello = std::make_shared<net::LinkHello>(hello_to({}, 0))] {
    auto answer = [server = target->weak_from_this(), from, number](Answer result) {
      const auto here = server.lock();
      const auto there = from.lock();
      if (!here || !there || !here->alive()) return;
      there->arrive(now() + Network::get().weather().delay_max, &here->machine_,
                    [to = there.get(), number, held = std::make_shared<Answer>(std::move(result))] {
                      to->answered_directly(number, std::move(*held));
                    });
    };
    auto refusal = net::refusal_of(target->identity_, *hello, {}, FrameClass::kRequest);
    if (!refusal) refusal = target->handler_.refuse(hello->identity);
    if (refusal) return answer(model::Failure(net::CallError{Kind::kRefused, *refusal}));
    target->handler_.request(hello->identity, kind, body, time_of(deadline), reply_to(std::move(answer)));
    target->handler_.read_finished();
  };
  end->arrive(now() + 3 * draw_between(weather.delay_min, weather.delay_max), &machine_, request, false);
}

void LinkEnd::answered_directly(uint64_t number, Answer answer) {
  auto call = direct_calls_.extract(number);
  if (call.empty()) return;
  if (!answer.ok()) return call.mapped().done(model::Failure(std::move(answer.error())));
  call.mapped().done(std::make_shared<const std::string>(std::move(*answer)));
}

// --- the network

Network& Network::get() {
  static Network network;
  return network;
}

// TCP doubles its timeout with each retransmission.
Nanos Network::retransmission_delay(const Machine& from, const Machine& to) const {
  const auto loss = loss_.find({&from, &to});
  Nanos delay = 0;
  while (loss != loss_.end() && delay < 4 * kSecond && chance(loss->second)) delay = 2 * delay + weather_.resent_after;
  return delay;
}

void Network::heal() {
  cut_.clear();
  loss_.clear();
  forbids_tunnels_ = false;
  weather_ = {};
  for (const auto& end : ends_) end->resume();
}

void Network::reset() {
  cut_.clear();
  loss_.clear();
  forbids_tunnels_ = false;
  ends_.clear();
  weather_ = {};
  messages_ = bytes_ = 0;
}

void Network::remove(const LinkEnd* end) {
  std::erase_if(ends_, [&](const auto& other) { return other.get() == end; });
}

std::shared_ptr<LinkEnd> Network::find(const net::LinkAddress& address) const {
  for (const auto& end : ends_) {
    if (end->listens_at(address)) return end;
  }
  return nullptr;
}

void Network::end_process(const Machine& machine, bool told) {
  for (const auto& end : ends_) {
    if (&end->machine() == &machine) end->die(told);
  }
}

}  // namespace stator::simulated

// --- what the shipped code calls

namespace stator::net {

class Link::Impl {
 public:
  std::shared_ptr<simulated::LinkEnd> end;
};

Link::Link(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Link::~Link() { stop(); }

model::Result<std::unique_ptr<Link>, ListenError> Link::start(LinkOptions options, LinkIdentity identity, LinkHandler& handler) {
  auto impl = std::make_unique<Impl>(Impl{std::make_shared<simulated::LinkEnd>(options, std::move(identity), handler)});
  impl->end->start();
  return std::unique_ptr<Link>(new Link(std::move(impl)));
}

uint16_t Link::port() const { return 0; }
const LinkStats& Link::stats() const { return impl_->end->stats(); }
void Link::stop() { impl_->end->stop(); }
void Link::post(UniqueFunction<void()> f) { impl_->end->post(std::move(f)); }
void Link::set_identity(LinkIdentity identity) {
  post([end = impl_->end.get(), identity = std::make_shared<LinkIdentity>(std::move(identity))] { end->set_identity(*identity); });
}
void Link::set_peers(std::vector<LinkPeer> peers) {
  post([end = impl_->end.get(), peers = std::move(peers)] { end->set_peers(peers); });
}
void Link::disconnect(model::NodeId peer, const std::string& why) { impl_->end->disconnect(peer, why); }
bool Link::send(model::NodeId to, LinkClass link_class, uint16_t kind, std::string body) {
  return impl_->end->send(to, link_class, kind, std::move(body));
}
size_t Link::queued_bytes(model::NodeId, LinkClass) const { return 0; }
bool Link::connected(model::NodeId to) const { return impl_->end->connected(to); }
void Link::call(model::NodeId to, uint16_t kind, std::string body, std::chrono::milliseconds timeout, CallDone done) {
  impl_->end->call(to, kind, std::move(body), timeout, std::move(done));
}
void Link::call_address(const LinkAddress& to, uint16_t kind, std::string body, std::chrono::milliseconds timeout, CallDone done) {
  impl_->end->call_address(to, kind, std::move(body), timeout, std::move(done));
}

// What is sent goes at once here.
thread_local LinkBurst* LinkBurst::current_ = nullptr;
void LinkBurst::add(const std::shared_ptr<LinkMailbox>&, const std::shared_ptr<LinkConnection>&) {}
void LinkBurst::flush() {}

}  // namespace stator::net
