// The thread and the sockets of a RegionLink. It passes what happens on them to its RegionRouter, which decides.
#include "net/regions/region_link.h"

#include <pthread.h>
#include <spdlog/spdlog.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <thread>

#include "monitoring/log_limiter.h"
#include "net/link/link_connection.h"
#include "net/link/link_mailbox.h"
#include "net/link/link_resolver.h"
#include "net/regions/region_hello.h"
#include "net/regions/region_router.h"
#include "net/socket/acceptor.h"
#include "net/socket/peer_account.h"
#include "os/executor.h"
#include "os/mutex.h"
#include "os/random.h"

namespace stator::net {
namespace {

constexpr std::chrono::milliseconds kRegionAcceptPause{50};
constexpr char kRegionNodeIsAbsent[] = "the node is starting or stopping";

class TcpRegionLink final : public RegionLink, private LinkConnectionOwner, private RegionSockets, private RegionReceiver {
 public:
  explicit TcpRegionLink(RegionLinkOptions options)
      : options_(std::move(options)),
        mailbox_(std::make_shared<LinkMailbox>(0, [this] { boost::asio::post(io_, [this] { run_tasks(); }); })),
        resolver_(mailbox_, options_.limits.silence_max / 2),  // before the router gives up, so that the error names DNS
        router_(options_.limits, *this, *this, os::random<uint32_t>()) {}
  ~TcpRegionLink() override { stop(); }

  model::Result<void, ListenError> open() {
    if (auto opened = acceptor_.open(options_.listen.host, options_.listen.port); !opened) return opened;
    accept();
    tick();
    thread_ = std::thread([this] {
      pthread_setname_np(pthread_self(), "regions");
      os::Executor executor("region-link", os::Executor::Backlog::kWhileBusy);
      const os::RunningJob running(executor);
      io_.run();
    });
    return {};
  }

  uint16_t port() const override { return acceptor_.port(); }

  void stop() override {
    mailbox_->close();
    if (!thread_.joinable()) return;
    boost::asio::post(io_, [this] { shut_down(); });
    thread_.join();
  }

  void listen(RegionReceiver* receiver) override {
    const os::MutexLock lock(receiver_mutex_);
    receiver_ = receiver;
  }

  void configure(const model::Region& self, const std::vector<model::PairedRegion>& paired) override {
    QueuedTask task = [this, self, paired](bool running) {
      if (running) router_.configure(self, paired, now());
    };
    mailbox_->run(task);
  }

  void protect(RegionProtections protections) override {
    QueuedTask task = [this, protections = std::move(protections)](bool running) {
      if (running) router_.protect(protections, now());
    };
    mailbox_->run(task);
  }

  std::vector<RegionReach> reach() const override {
    const os::MutexLock lock(reach_mutex_);
    return reach_;
  }

  void advertise_admin(std::string url) override {
    const os::MutexLock lock(reach_mutex_);
    own_admin_ = std::move(url);
  }

  std::map<std::string, std::string> region_admins() const override {
    const os::MutexLock lock(reach_mutex_);
    return region_admins_;
  }

  void send(const std::string& region, RegionRequest request, CallDone done) override {
    QueuedTask task = [this, region, request = std::move(request), done = std::move(done)](bool running) mutable {
      if (!running) return done(model::Failure(CallError{CallError::Kind::kNotConnected, "this node is stopping"}));
      router_.send(region, std::move(request), std::move(done), now());
    };
    if (!mailbox_->run(task)) task(false);
  }

 private:
  using Connection = std::shared_ptr<LinkConnection>;
  using Ending = LinkConnection::Ending;

  static LinkTime now() { return std::chrono::steady_clock::now(); }
  static bool is_accepted(const LinkConnection& connection) { return connection.end() == LinkConnection::End::kAccepted; }

  void run_tasks() {
    std::vector<QueuedTask> tasks;
    mailbox_->take(tasks);
    for (QueuedTask& task : tasks) task(!stopping_);
    set_timer();
  }

  void shut_down() {
    stopping_ = true;
    acceptor_.close();
    tick_timer_.cancel();
    router_.configure({}, {}, now());
    while (!connections_.empty()) close(connections_.begin()->first, "this node is stopping");
    run_tasks();
    work_.reset();
  }

  void tick() {
    os::RunningJob::next();
    for (const auto& [id, connection] : std::map(connections_)) {
      if (is_accepted(*connection) && !connection->up() && now() > connection->deadline())
        connection->close(Ending::kBroken, "it does not answer");
      if (connection->is_looking_up() && now() > connection->deadline())
        connection->close(Ending::kBroken, connection->timeout_reason());
    }
    router_.tick(now());
    timer_set_for_ = LinkTime::max();
    set_timer();
  }

  // After each call of the router.
  void set_timer() {
    const LinkTime next = std::min<LinkTime>(router_.next_tick(), now() + std::chrono::seconds(1));  // for the watchdog
    if (stopping_ || next >= timer_set_for_) return;
    timer_set_for_ = next;
    tick_timer_.expires_at(timer_set_for_);
    tick_timer_.async_wait([this](const boost::system::error_code& cancelled) {
      if (!cancelled && !stopping_) tick();
    });
  }

  // --- The node, as the router sees it

  void receive(const std::string& from, RegionMessage kind, LinkBody body, std::chrono::milliseconds timeout,
               Reply reply) override {
    const os::MutexLock lock(receiver_mutex_);
    if (receiver_ == nullptr) return reply(model::Failure(std::string(kRegionNodeIsAbsent)));
    receiver_->receive(from, kind, std::move(body), timeout, std::move(reply));
  }

  RegionNodeStatus status() override {
    const os::MutexLock lock(receiver_mutex_);
    return receiver_ != nullptr ? receiver_->status() : RegionNodeStatus{.problem = kRegionNodeIsAbsent};
  }

  // --- The sockets, as the router sees them

  model::Result<RegionConnectionId, std::string> dial(const model::Region& region, const std::string& text) override {
    const auto address = parse_link_address(text);
    if (!address) return model::Failure("its address is invalid: " + address.error());
    const bool secure = !region.authority.empty();
    if (secure != (options_.credentials != nullptr) || (!secure && !is_loopback_host(address->host))) {
      return model::Failure(
          std::string("one side speaks TLS and the other does not: give both --region-certs and pair them again"));
    }
    const auto connection =
        std::make_shared<LinkConnection>(static_cast<LinkConnectionOwner&>(*this), io_, stats_, FrameClass::kData,
                                         model::NodeId(), 0, LinkDialling{secure ? options_.credentials->current() : nullptr});
    const RegionConnectionId id = add(connection);
    connection->dial(*address, resolver_, now() + options_.limits.silence_max, options_.limits.silence_max);
    return id;
  }

  void transmit(RegionConnectionId id, OutMessagePtr frame) override {
    LinkConnection& connection = *connections_.at(id);
    connection.push(std::move(frame));
    connection.flush();
  }

  void close(RegionConnectionId id, const std::string& why) override {
    const Connection connection = connections_.at(id);
    remove(id);
    connection->close(Ending::kClosed, why);
  }

  LinkTime last_progress(RegionConnectionId id) const override {
    const LinkConnection& connection = *connections_.at(id);
    return std::min(connection.last_heard(), connection.blocked_since().value_or(LinkTime::max()));
  }

  void publish(std::vector<RegionReach> reach) override {
    const os::MutexLock lock(reach_mutex_);
    reach_ = std::move(reach);
    std::erase_if(region_admins_, [&](const auto& one) REQUIRES(reach_mutex_) {
      return std::ranges::count(reach_, one.first, &RegionReach::region) == 0;
    });
  }

  // --- Connections

  RegionConnectionId add(const Connection& connection) {
    connections_.emplace(++last_id_, connection);
    ids_.emplace(connection.get(), last_id_);
    return last_id_;
  }

  void remove(RegionConnectionId id) { ids_.erase(connections_.extract(id).mapped().get()); }

  // False if the bound is reached, and all have completed their handshakes.
  bool make_room() {
    const auto accepted = [](const auto& one) { return is_accepted(*one.second); };
    if (static_cast<size_t>(std::ranges::count_if(connections_, accepted)) < options_.incoming_max) return true;
    const auto oldest = std::ranges::find_if(connections_, [&](const auto& one) { return accepted(one) && !one.second->up(); });
    if (oldest == connections_.end()) return false;
    Connection(oldest->second)->close(Ending::kClosed, "too many connections");
    return true;
  }

  void accept() {
    acceptor_.accept([this](LinkConnection::Socket socket) {
      if (!make_room()) return accept();
      const LinkTls tls{options_.credentials ? LinkTlsMode::kRequired : LinkTlsMode::kOff, options_.credentials};
      const auto connection =
          std::make_shared<LinkConnection>(static_cast<LinkConnectionOwner&>(*this), std::move(socket), stats_, tls);
      add(connection);
      connection->start(now() + options_.limits.silence_max);
      accept();
    });
  }

  std::string hello(const LinkConnection& connection) override {
    LinkHello own = router_.hello();
    // The side that dials speaks first, before it has checked who listens.
    if (is_accepted(connection)) {
      const os::MutexLock lock(reach_mutex_);
      own.identity.admin_address = own_admin_;
    }
    return encode_hello(own);
  }

  std::optional<std::string> on_hello(LinkConnection& connection, const LinkHello& hello) override {
    auto refusal = router_.greeted(ids_.at(&connection), hello,
                                   [&](const model::Region& peer) { return certificate_refusal(connection, peer); });
    if (!refusal && !is_accepted(connection)) {
      const os::MutexLock lock(reach_mutex_);
      region_admins_[hello.identity.zone] = printable(hello.identity.admin_address);
    }
    return refusal;
  }

  std::optional<std::string> certificate_refusal(LinkConnection& connection, const model::Region& peer) const {
    const std::string self = router_.hello().identity.zone;
    if (connection.tls() == nullptr) {
      if (!peer.authority.empty()) return self + " accepts " + peer.name + " only over TLS";
      if (!options_.closed || !options_.closed() || is_peer_of_own_account(connection.socket())) return std::nullopt;
      return "with --auth on, " + self + " accepts " + peer.name +
             " only from its own account on this machine: give both --region-certs and pair them again";
    }
    const auto trusted = connection.tls()->check_peer(peer.authority);
    if (trusted) return std::nullopt;
    return "the certificate of " + peer.name + " does not match the authority that " + self + " has for it (" + trusted.error() +
           "): check its --region-certs, or pair them again";
  }

  void on_up(const Connection& connection) override {
    connection->establish(false, options_.limits.silence_max);
    if (!is_accepted(*connection)) return router_.connected(ids_.at(connection.get()), now());
    const auto replies = std::make_shared<ReplyRoute>(mailbox_, connection, options_.limits.queue_bytes_max);
    connection->set_replies(replies);
    connection->set_gauge(replies->answers);
  }

  void on_message(const Connection& connection, LinkMessage message) override {
    const RegionConnectionId id = ids_.at(connection.get());
    const FrameHeader& header = message.header;
    if (!is_accepted(*connection)) return router_.answered(id, header.correlation, header.kind, std::move(message.body), now());
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(message.deadline - now());
    if (left.count() <= 0) return;
    const std::shared_ptr<ReplyRoute>& replies = connection->replies();
    if (!replies->open(header.correlation))
      return connection->close(Ending::kGarbage, "a request with the correlation id of another");
    Reply reply = LinkMailbox::make_reply(replies, header.correlation, header.kind);
    if (replies->open_count() > kRegionPriorities * options_.limits.calls_max)
      return reply(model::Failure(std::string("too many requests are unanswered")));
    router_.requested(id, static_cast<RegionMessage>(header.kind), std::move(message.body), left, std::move(reply));
  }

  void on_read_finished() override { set_timer(); }
  void on_clock(LinkConnection&, uint64_t) override {}
  void on_drained(LinkConnection&) override {}

  void on_closed(const Connection& connection) override {
    const auto known = ids_.find(connection.get());
    if (known == ids_.end()) return;  // the router has closed it
    const RegionConnectionId id = known->second;
    remove(id);
    const Ending ending = connection->ending();
    const bool rejected = is_accepted(*connection) && (ending == Ending::kGarbage || ending == Ending::kRefusedByUs);
    if (rejected && refusal_log_.admit(connection->why_closed()))
      spdlog::warn("closed a connection to the region port from={} reason=\"{}\"", connection->where(), connection->why_closed());
    router_.closed(id, connection->why_closed(), ending == Ending::kRefusedByUs || ending == Ending::kRefusedByPeer, now());
    set_timer();
  }

  const RegionLinkOptions options_;
  boost::asio::io_context io_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
  const std::shared_ptr<LinkMailbox> mailbox_;
  std::thread thread_;

  os::Mutex receiver_mutex_;
  RegionReceiver* receiver_ GUARDED_BY(receiver_mutex_) = nullptr;  // runs with the mutex held
  mutable os::Mutex reach_mutex_;
  std::vector<RegionReach> reach_ GUARDED_BY(reach_mutex_);
  std::string own_admin_ GUARDED_BY(reach_mutex_);
  std::map<std::string, std::string> region_admins_ GUARDED_BY(reach_mutex_);

  // The link's thread only.
  LinkResolver resolver_;
  RegionRouter router_;
  Acceptor acceptor_{io_, kRegionAcceptPause};
  boost::asio::steady_timer tick_timer_{io_};
  LinkTime timer_set_for_ = LinkTime::max();
  LinkStats stats_;
  monitoring::LogLimiter refusal_log_;
  std::map<RegionConnectionId, Connection> connections_;  // the oldest first
  std::map<const LinkConnection*, RegionConnectionId> ids_;
  RegionConnectionId last_id_ = 0;
  bool stopping_ = false;
};

}  // namespace

model::Result<std::unique_ptr<RegionLink>, ListenError> RegionLink::start(RegionLinkOptions options) {
  auto link = std::make_unique<TcpRegionLink>(std::move(options));
  if (auto opened = link->open(); !opened) return model::Failure(std::move(opened).error());
  return std::unique_ptr<RegionLink>(std::move(link));
}

}  // namespace stator::net
