// One pool for the process, so that the number of idle connections does not grow with the number of shards.
#include "net/client/kept_connections.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <condition_variable>
#include <list>
#include <memory>
#include <thread>
#include <tuple>

#include "net/client/http_transfer.h"
#include "os/mutex.h"
#include "os/retry.h"

namespace stator::net {
namespace {

constexpr size_t kKeptConnectionsMax = 64;
constexpr std::chrono::seconds kKeptConnectionIdleMax{4};  // many servers close theirs after 5 s
constexpr std::chrono::seconds kKeptConnectionAgeMax{60};  // a name may have moved to another address
// Some servers serve one connection at a time, so an idle one may be what a call is waiting for.
constexpr std::chrono::milliseconds kBlockedCallSuspicion{500};
constexpr std::chrono::milliseconds kKeptConnectionSweepInterval{100};

// A server that has not read the last request's body takes it for the start of the next request, and refuses that.
bool may_follow_unread_body(int status) {
  constexpr int kBadRequest = 400;
  constexpr int kUriTooLong = 414;
  constexpr int kNotImplemented = 501;
  return status == kBadRequest || status == kUriTooLong || status == kNotImplemented;
}

class KeptConnectionPool {
 public:
  using Clock = std::chrono::steady_clock;
  struct Connection {
    Connection(const PostDestination& to, Clock::time_point now)
        : destination(to), transfer(to.endpoint, {to.ca_file}, to.reply_bytes_max), created_at(now), since(now) {
      transfer.allow_repeated_posts();
    }

    const PostDestination destination;
    HttpTransfer transfer;
    const Clock::time_point created_at;
    Clock::time_point since;  // it has been busy, or idle
    bool is_new = true;       // its call has to connect first
  };
  using Connections = std::list<Connection>;

  // OpenSSL must register its exit handler first, so that it is still there when the pool closes its connections.
  KeptConnectionPool() { OPENSSL_init_ssl(0, nullptr); }

  // The caller may use the connection's transfer until it gives it back.
  Connections::iterator take(const PostDestination& destination, bool may_reuse) {
    const os::MutexLock lock(mutex_);
    const auto kept =
        std::ranges::find_if(idle_, [&](const Connection& one) { return key_of(one.destination) == key_of(destination); });
    if (!may_reuse || kept == idle_.end()) return busy_.emplace(busy_.end(), destination, Clock::now());
    kept->since = Clock::now();
    kept->is_new = !kept->transfer.has_idle_connection();
    busy_.splice(busy_.end(), idle_, kept);
    return kept;
  }

  void give_back(Connections::iterator connection, bool reusable) {
    Connections closed;  // after the lock has been released
    const os::MutexLock lock(mutex_);
    connection->since = Clock::now();
    Connections& list = reusable && is_worth_keeping(*connection) ? idle_ : closed;
    list.splice(list.begin(), busy_, connection);
    if (idle_.size() > kKeptConnectionsMax) closed.splice(closed.begin(), idle_, std::prev(idle_.end()));
    if (!sweeper_.joinable()) sweeper_ = std::jthread([this](const std::stop_token& stop) { sweep(stop); });
    has_idle_.notify_one();
  }

 private:
  static std::tuple<bool, std::string_view, uint16_t, std::string_view, std::string_view, size_t> key_of(
      const PostDestination& to) {
    return {to.endpoint.tls, to.endpoint.host, to.endpoint.port, to.endpoint.path, to.ca_file, to.reply_bytes_max};
  }

  bool is_worth_keeping(const Connection& connection) const REQUIRES(mutex_) {
    const Clock::time_point now = Clock::now();
    const HttpEndpoint& server = connection.destination.endpoint;
    const auto may_be_blocked = [&](const Connection& call) {
      const HttpEndpoint& called = call.destination.endpoint;
      return call.is_new && now > call.since + kBlockedCallSuspicion && called.port == server.port && called.host == server.host;
    };
    return now < connection.since + kKeptConnectionIdleMax && now < connection.created_at + kKeptConnectionAgeMax &&
           std::ranges::none_of(busy_, may_be_blocked);
  }

  void sweep(const std::stop_token& stop) {
    while (os::sleep_for(kKeptConnectionSweepInterval, stop)) {
      Connections closed;  // after the lock has been released
      os::MutexLock lock(mutex_);
      has_idle_.wait(lock, stop, [this]() REQUIRES(mutex_) { return !idle_.empty(); });
      for (auto next = idle_.begin(); next != idle_.end();) {
        const auto connection = next++;
        if (!is_worth_keeping(*connection)) closed.splice(closed.end(), idle_, connection);
      }
    }
  }

  os::Mutex mutex_;
  std::condition_variable_any has_idle_;
  Connections idle_ GUARDED_BY(mutex_);  // the last used first
  Connections busy_ GUARDED_BY(mutex_);  // one for each calling thread
  std::jthread sweeper_;                 // ends first
};

}  // namespace

model::Result<HttpReply, std::string> post_on_kept_connection(const PostDestination& destination,
                                                              const HttpClient::Headers& headers, std::string_view body,
                                                              PostTimeout timeout, const std::stop_token& abort) {
  using Clock = KeptConnectionPool::Clock;
  static KeptConnectionPool pool;
  const Clock::time_point deadline = Clock::now() + timeout.duration;
  for (bool may_reuse = true;; may_reuse = false) {
    const auto connection = pool.take(destination, may_reuse);
    auto reply = [&, &transfer = connection->transfer] {
      const std::stop_callback cancel(abort, [&transfer] { transfer.cancel(); });
      const auto step_deadline = [&] { return timeout.restarts_with_progress ? Clock::now() + timeout.duration : deadline; };
      transfer.start("POST", destination.endpoint.path, headers, body, step_deadline());
      return transfer.await_reply(step_deadline);
    }();
    const bool repeats = !connection->is_new && reply.ok() && may_follow_unread_body(reply->status);
    // Without TLS a new connection costs next to nothing, and simple servers cope badly with kept ones. A transfer that has
    // been cancelled stays so.
    pool.give_back(connection, destination.endpoint.tls && reply.ok() && !repeats && !abort.stop_requested());
    if (!repeats) return reply;
  }
}

}  // namespace stator::net
