// The thread of a RegionLink: a route to each paired region, the accepted connections, and a sweep for deadlines.
#include "net/regions/region_link.h"

#include <pthread.h>
#include <spdlog/spdlog.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <mutex>
#include <random>
#include <thread>

#include "net/link/link_connection.h"
#include "net/link/link_log.h"
#include "net/link/link_mailbox.h"
#include "net/link/link_resolver.h"
#include "net/regions/region_hello.h"
#include "net/socket/acceptor.h"

namespace stator::net {
namespace {

constexpr std::chrono::milliseconds kRegionSweep{50};
constexpr std::chrono::milliseconds kRegionIdleSweep{500};  // also the interval of pings and of attempts to connect
constexpr std::chrono::seconds kRegionFailingMax{5};        // a node that only fails for so long is replaced by the next one

class TcpRegionLink final : public RegionLink, private LinkConnectionOwner {
 public:
  explicit TcpRegionLink(RegionLinkOptions options)
      : options_(std::move(options)),
        mailbox_(std::make_shared<LinkMailbox>(0, [this] { boost::asio::post(io_, [this] { run_tasks(); }); })),
        resolver_(mailbox_) {}
  ~TcpRegionLink() override { stop(); }

  model::Result<void, ListenError> open() {
    if (auto opened = open_acceptor(acceptor_, options_.listen.host, options_.listen.port); !opened) return opened;
    port_ = acceptor_.local_endpoint().port();
    accept();
    sweep();
    thread_ = std::thread([this] {
      pthread_setname_np(pthread_self(), "regions");
      io_.run();
    });
    return {};
  }

  uint16_t port() const override { return port_; }

  void stop() override {
    mailbox_->close();
    if (!thread_.joinable()) return;
    boost::asio::post(io_, [this] { shut_down(); });
    thread_.join();
  }

  void listen(RegionReceiver* receiver) override {
    const std::lock_guard lock(receiver_mutex_);
    receiver_ = receiver;
  }

  void configure(const model::Region& self, const std::vector<model::PairedRegion>& paired) override {
    QueuedTask task = [this, self, paired](bool running) {
      if (!running) return;
      if (protections_known_ || !options_.awaits_protections) return apply(self, paired);
      early_pairings_.emplace(self, paired);
    };
    mailbox_->run(task);
  }

  void protect(RegionProtections protections) override {
    QueuedTask task = [this, protections = std::move(protections)](bool running) {
      if (running) apply(protections);
    };
    mailbox_->run(task);
  }

  std::vector<RegionReach> reach() const override {
    const std::lock_guard lock(reach_mutex_);
    return reach_;
  }

  void call(const std::string& region, RegionMessage kind, std::string body, std::chrono::milliseconds timeout,
            CallDone done) override {
    OutMessagePtr message = request(kind, std::move(body), timeout);
    QueuedTask task = [this, region, message = std::move(message), done = std::move(done)](bool running) mutable {
      if (!running) return done(failure(Kind::kNotConnected, "this node is stopping"));
      begin_call(region, std::move(message), std::move(done));
    };
    if (!mailbox_->run(task)) task(false);
  }

 private:
  using Connection = std::shared_ptr<LinkConnection>;
  using Ending = LinkConnection::Ending;
  using Kind = CallError::Kind;

  struct Call {
    CallDone done;
    LinkTime deadline;
    size_t cost = 0;
    OutMessagePtr unsent;  // while the route connects, or the rehearsed delay runs
    LinkTime send_at;
  };
  struct Route {
    model::PairedRegion paired;
    Connection connection;
    size_t address = 0;   // the one in use, modulo their number
    size_t failures = 0;  // attempts to connect that failed in a row
    LinkTime dialled{}, pinged{};
    std::optional<LinkTime> failing_since;  // the first failed call since the last answer
    std::string error;
    std::optional<model::Protections> offered;
    std::map<uint64_t, Call> calls;  // by correlation
    size_t call_bytes = 0;
    bool up() const { return connection && connection->up(); }
  };

  static LinkTime now() { return std::chrono::steady_clock::now(); }
  static model::Failure<CallError> failure(Kind kind, std::string text) {
    return model::Failure(CallError{kind, std::move(text)});
  }

  OutMessagePtr request(RegionMessage kind, std::string body, std::chrono::milliseconds timeout) {
    auto message = std::make_unique<OutMessage>();
    message->kind = static_cast<uint16_t>(kind);
    message->correlation = mailbox_->next_correlation();
    message->deadline = now() + timeout;
    message->cost = queue_cost(body);
    message->body = std::move(body);
    return message;
  }

  void run_tasks() {
    std::vector<QueuedTask> tasks;
    mailbox_->take(tasks);
    for (QueuedTask& task : tasks) task(!stopping_);
  }

  void shut_down() {
    stopping_ = true;
    boost::system::error_code ignored;
    acceptor_.close(ignored);
    sweep_timer_.cancel();
    apply({}, {});
    run_tasks();
    work_.reset();
  }

  // --- Pairings

  // A connection outlives a change only if it would be accepted again as it is.
  void apply(const model::Region& self, const std::vector<model::PairedRegion>& paired) {
    self_ = self;
    std::map<std::string, Route> before = std::exchange(routes_, {});
    for (const model::PairedRegion& one : paired) {
      if (one.removing) continue;
      const auto known = before.find(one.region.name);
      if (known != before.end() && known->second.paired.region == one.region && known->second.paired.cut == one.cut) {
        routes_.insert(before.extract(known)).position->second.paired = one;
        continue;
      }
      Route& route = routes_[one.region.name];
      route.paired = one;
      route.address = std::random_device{}();  // spreads the nodes of this region over those of the other
      if (one.cut) route.error = "it is cut off until `stator cluster heal`";
    }
    for (auto& [name, route] : before) {
      if (route.connection) route.connection->close(Ending::kClosed, "its pairing has changed");
      fail_calls(route, "its pairing has changed");
    }
    for (const Connection& connection : std::vector(accepted_)) {
      if (stopping_ || (connection->up() && before.contains(connection->identity().zone)))
        connection->close(Ending::kClosed, "its pairing has changed");
    }
    publish();
  }

  void apply(const RegionProtections& protections) {
    RegionProtections before = std::exchange(protections_, protections);
    const auto close_if_changed = [&](const Connection& connection, const std::string& region) {
      if (before.offered != protections_.offered || before.required[region] != protections_.required[region])
        connection->close(Ending::kClosed, "the protections have changed");
    };
    for (auto& [name, route] : routes_) {
      if (route.connection) close_if_changed(Connection(route.connection), name);
    }
    for (const Connection& connection : std::vector(accepted_)) close_if_changed(connection, connection->identity().zone);
    protections_known_ = true;
    if (const auto early = std::exchange(early_pairings_, std::nullopt)) apply(early->first, early->second);
  }

  void publish() {
    std::vector<RegionReach> reach;
    for (const auto& [name, route] : routes_) reach.push_back({name, route.up(), route.up() ? "" : route.error, route.offered});
    const std::lock_guard lock(reach_mutex_);
    reach_ = std::move(reach);
  }

  Route* route_of(const LinkConnection& connection) {
    for (auto& [name, route] : routes_) {
      if (route.connection.get() == &connection) return &route;
    }
    return nullptr;
  }

  // --- Calls

  void begin_call(const std::string& region, OutMessagePtr message, CallDone done) {
    const auto found = routes_.find(region);
    if (found == routes_.end()) return done(failure(Kind::kNotConnected, "it is not paired with this region"));
    Route& route = found->second;
    if (route.paired.cut) return done(failure(Kind::kNotConnected, route.error));
    if (message->body.size() > kMessageBytesMax) return done(failure(Kind::kTooLarge, "the request is too large"));
    const size_t cost = message->cost;
    if (route.calls.size() >= options_.calls_max || (route.call_bytes != 0 && route.call_bytes + cost > options_.queue_bytes_max))
      return done(failure(Kind::kFull, "too many requests are waiting for it"));
    const uint64_t correlation = message->correlation;
    const LinkTime deadline = message->deadline;
    const std::chrono::milliseconds delay(route.paired.delay_ms);
    route.call_bytes += cost;
    route.calls.emplace(correlation, Call{std::move(done), deadline, cost, std::move(message), now() + delay});
    if (delay.count() != 0) after(delay, [this, region] { send_due(region); });
    if (route.up()) {
      send(route, route.calls.at(correlation));
    } else if (!route.connection && now() >= route.dialled + kRegionSweep) {
      dial(route);
    }
    if (sweep_timer_.expiry() > now() + kRegionSweep) schedule_sweep(kRegionSweep);
  }

  static void send(Route& route, Call& call) {
    if (!call.unsent || now() < call.send_at) return;
    route.connection->push(std::move(call.unsent));
    route.connection->flush();
  }

  void send_due(const std::string& region) {
    const auto found = routes_.find(region);
    if (found == routes_.end() || !found->second.up()) return;
    for (auto& [correlation, call] : found->second.calls) send(found->second, call);
  }

  void after(std::chrono::milliseconds delay, UniqueFunction<void()> work) {
    auto timer = std::make_shared<boost::asio::steady_timer>(io_, delay);
    timer->async_wait([timer, work = std::move(work)](const boost::system::error_code&) mutable { work(); });
  }

  void take_answer(Route& route, LinkMessage message) {
    auto call = route.calls.extract(message.header.correlation);
    if (call.empty()) return;
    route.call_bytes -= call.mapped().cost;
    const bool refused = message.header.kind == kReplyRefused || message.header.kind == kReplyLost;
    route.failing_since = refused ? std::optional(route.failing_since.value_or(now())) : std::nullopt;
    auto finish = [done = std::move(call.mapped().done), message = std::move(message), refused]() mutable {
      if (!refused) return done(std::make_shared<const std::string>(std::move(message.body)));
      done(failure(message.header.kind == kReplyLost ? Kind::kLost : Kind::kRefused, printable(message.body)));
    };
    if (route.paired.delay_ms == 0) return finish();
    after(std::chrono::milliseconds(route.paired.delay_ms), std::move(finish));
  }

  // Fails the calls that `which` selects.
  template <class Which>
  static void fail_calls(Route& route, const std::string& why, Kind sent, Kind unsent, Which which) {
    for (auto at = route.calls.begin(); at != route.calls.end();) {
      if (!which(at->second)) {
        ++at;
        continue;
      }
      Call call = std::move(route.calls.extract(at++).mapped());
      route.call_bytes -= call.cost;
      if (!call.unsent) route.failing_since = route.failing_since.value_or(now());
      call.done(failure(call.unsent ? unsent : sent, why));
    }
  }
  static void fail_calls(Route& route, const std::string& why) {
    fail_calls(route, why, Kind::kLost, Kind::kNotConnected, [](const Call&) { return true; });
  }

  // --- Connections

  void dial(Route& route) {
    const std::vector<std::string>& addresses = route.paired.region.addresses;
    const auto address = parse_link_address(addresses.empty() ? "" : addresses[route.address % addresses.size()]);
    const bool secure = !route.paired.region.authority.empty();
    route.dialled = now();
    if (!address || secure != (options_.credentials != nullptr) || (!secure && !is_loopback_host(address->host))) {
      route.error = address ? "one side speaks TLS and the other does not: give both --region-certs and pair them again"
                            : "its address is invalid: " + address.error();
      publish();
      return fail_calls(route, route.error);
    }
    route.connection = std::make_shared<LinkConnection>(static_cast<LinkConnectionOwner&>(*this), io_, stats_, FrameClass::kData,
                                                        model::NodeId(), 0, secure ? options_.credentials->current() : nullptr);
    route.connection->dial(*address, resolver_, now() + options_.silence_max, options_.silence_max);
  }

  void accept() {
    acceptor_.async_accept([this](const boost::system::error_code& error, LinkConnection::Socket socket) {
      if (stopping_) return;
      // Without descriptors, another attempt at once would only spin.
      if (error) return after(kRegionSweep, [this] { accept(); });
      if (accepted_.size() >= options_.incoming_max) {
        const auto oldest = std::ranges::find(accepted_, false, &LinkConnection::up);
        if (oldest == accepted_.end()) return accept();
        Connection(*oldest)->close(Ending::kClosed, "too many connections");
      }
      const LinkTls tls{options_.credentials ? LinkTlsMode::kRequired : LinkTlsMode::kOff, options_.credentials};
      const auto connection =
          std::make_shared<LinkConnection>(static_cast<LinkConnectionOwner&>(*this), std::move(socket), stats_, tls);
      accepted_.push_back(connection);
      connection->start(now() + options_.silence_max);
      accept();
    });
  }

  std::string hello(const LinkConnection&) override {
    LinkHello own = region_hello(self_);
    own.protections = protections_.offered.text();
    return encode_hello(own);
  }

  std::optional<std::string> on_hello(LinkConnection& connection, const LinkHello& hello) override {
    const auto named = routes_.find(hello.identity.zone);
    Route* route = connection.end() == LinkConnection::End::kDialled ? route_of(connection)
                   : named == routes_.end()                          ? nullptr
                                                                     : &named->second;
    if (auto refusal = region_refusal(self_, route ? &route->paired : nullptr, hello)) return refusal;
    const model::Region& peer = route->paired.region;
    if (auto refusal = certificate_refusal(connection, peer)) return refusal;
    const model::Protections offered = model::Protections::parse(hello.protections);
    route->offered = offered;
    publish();
    return weakened_refusal(self_.name, peer.name, offered, protections_.required[peer.name]);
  }

  std::optional<std::string> certificate_refusal(LinkConnection& connection, const model::Region& peer) const {
    if (connection.tls() == nullptr) {
      if (peer.authority.empty()) return std::nullopt;
      return self_.name + " accepts " + peer.name + " only over TLS";
    }
    const auto trusted = connection.tls()->check_peer(peer.authority);
    if (trusted) return std::nullopt;
    return "the certificate of " + peer.name + " does not match the authority that " + self_.name + " has for it (" +
           trusted.error() + "): check its --region-certs, or pair them again";
  }

  void on_up(const Connection& connection) override {
    connection->establish(false, options_.silence_max);
    if (connection->end() == LinkConnection::End::kAccepted) {
      const auto replies = std::make_shared<ReplyRoute>(mailbox_, connection, options_.queue_bytes_max);
      connection->set_replies(replies);
      return connection->set_gauge(replies->answers);
    }
    Route& route = *route_of(*connection);
    spdlog::info("connected to a region name={} address={}", route.paired.region.name, connection->where());
    route.failures = 0;
    route.failing_since.reset();
    route.error.clear();
    publish();
    send_due(route.paired.region.name);
  }

  void on_message(const Connection& connection, LinkMessage message) override {
    if (connection->end() == LinkConnection::End::kDialled) return take_answer(*route_of(*connection), std::move(message));
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(message.deadline - now());
    if (left.count() <= 0) return;
    const std::shared_ptr<ReplyRoute>& replies = connection->replies();
    if (!replies->open(message.header.correlation))
      return connection->close(Ending::kGarbage, "a request with the correlation id of another");
    Reply reply = LinkMailbox::make_reply(replies, message.header.correlation, message.header.kind);
    if (replies->open_count() > options_.calls_max) return reply(model::Failure(std::string("too many requests are unanswered")));
    if (message.header.kind == static_cast<uint16_t>(RegionMessage::kPing)) return reply(std::string());
    const std::lock_guard lock(receiver_mutex_);
    if (receiver_ == nullptr) return reply(model::Failure(std::string("the node is starting or stopping")));
    receiver_->receive(connection->identity().zone, static_cast<RegionMessage>(message.header.kind),
                       std::make_shared<const std::string>(std::move(message.body)), left, std::move(reply));
  }

  void on_clock(LinkConnection&, uint64_t) override {}
  void on_drained(LinkConnection&) override {}

  void on_closed(const Connection& connection) override {
    if (connection->end() == LinkConnection::End::kAccepted) {
      std::erase(accepted_, connection);
      const bool refused = connection->ending() == Ending::kGarbage || connection->ending() == Ending::kRefusedByUs;
      if (uint64_t held_back = 0; refused && refusal_log_.allows(connection->why_closed(), now(), held_back))
        spdlog::warn("closed a connection to the region port from={} reason=\"{}\"", connection->where(),
                     connection->why_closed());
      return;
    }
    Route* route = route_of(*connection);
    if (route == nullptr) return;
    const bool was_up = !connection->identity().zone.empty() && route->error.empty();
    const std::string error = connection->where() + ": " + connection->why_closed();
    if (route->failures == 0 || (route->paired.region.addresses.size() == 1 && error != route->error))
      spdlog::warn("a region is unreachable name={} reason=\"{}\"", route->paired.region.name, error);
    route->error = error;
    route->connection = nullptr;
    ++route->address;
    publish();
    // Calls that were not sent wait until each address has been tried.
    const bool tried_all = ++route->failures >= route->paired.region.addresses.size() && !was_up;
    const bool refused = connection->ending() == Ending::kRefusedByUs || connection->ending() == Ending::kRefusedByPeer;
    fail_calls(*route, error, Kind::kLost, refused ? Kind::kRefused : Kind::kNotConnected,
               [tried_all](const Call& call) { return tried_all || !call.unsent; });
  }

  // --- Deadlines

  void schedule_sweep(std::chrono::milliseconds delay) {
    sweep_timer_.expires_after(delay);
    sweep_timer_.async_wait([this](const boost::system::error_code& cancelled) {
      if (!cancelled && !stopping_) sweep();
    });
  }

  void close_if_silent(const Connection& connection) const {
    const auto blocked = connection->blocked_since();
    const bool late = connection->up()
                          ? now() - std::min(connection->last_heard(), blocked.value_or(now())) > options_.silence_max
                          : now() > connection->deadline();
    if (late) connection->close(Ending::kBroken, "it does not answer");
  }

  void sweep() {
    for (const Connection& connection : std::vector(accepted_)) close_if_silent(connection);
    bool busy = false;
    for (auto& [name, route] : routes_) {
      if (route.connection) close_if_silent(Connection(route.connection));
      fail_calls(route, "it did not answer in time", Kind::kTimeout, Kind::kNotConnected,
                 [](const Call& call) { return now() >= call.deadline; });
      // The node may be up and yet cut off from the rest of its region.
      const bool failing = route.failing_since && now() - *route.failing_since > kRegionFailingMax;
      if (route.up() && failing && route.paired.region.addresses.size() > 1)
        Connection(route.connection)->close(Ending::kClosed, "its requests fail");
      const bool wanted = !route.calls.empty() || now() >= route.dialled + kRegionIdleSweep;
      if (!route.connection && !route.paired.cut && wanted) dial(route);
      if (route.up() && now() >= route.pinged + kRegionIdleSweep) {
        route.pinged = now();
        route.connection->push(request(RegionMessage::kPing, {}, options_.silence_max));
        route.connection->flush();
      }
      busy = busy || !route.calls.empty();
    }
    schedule_sweep(busy ? kRegionSweep : kRegionIdleSweep);
  }

  const RegionLinkOptions options_;
  boost::asio::io_context io_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
  const std::shared_ptr<LinkMailbox> mailbox_;
  uint16_t port_ = 0;
  std::thread thread_;

  std::mutex receiver_mutex_;
  RegionReceiver* receiver_ = nullptr;  // by receiver_mutex_, which is held while it runs
  mutable std::mutex reach_mutex_;
  std::vector<RegionReach> reach_;  // by reach_mutex_

  // The link's thread only.
  LinkResolver resolver_;
  boost::asio::ip::tcp::acceptor acceptor_{io_};
  boost::asio::steady_timer sweep_timer_{io_};
  LinkStats stats_;
  LogLimiter refusal_log_;
  model::Region self_;
  RegionProtections protections_;
  bool protections_known_ = false;
  std::optional<std::pair<model::Region, std::vector<model::PairedRegion>>> early_pairings_;  // wait for the protections
  std::map<std::string, Route> routes_;
  std::vector<Connection> accepted_;  // the oldest first
  bool stopping_ = false;
};

}  // namespace

model::Result<std::unique_ptr<RegionLink>, ListenError> RegionLink::start(RegionLinkOptions options) {
  auto link = std::make_unique<TcpRegionLink>(std::move(options));
  if (auto opened = link->open(); !opened) return model::Failure(std::move(opened).error());
  return std::unique_ptr<RegionLink>(std::move(link));
}

}  // namespace stator::net
