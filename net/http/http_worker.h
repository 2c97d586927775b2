// HttpWorker: one io thread of a server, its connections, and the mailbox by which other threads answer.
// Internal to net/: users see HttpServer and Exchange.
//
// The mailbox is what makes answers cheap: whoever answers takes a short lock and appends; only the first
// answer since the last drain wakes the io thread, which then takes all that is there and writes once a
// connection.
#pragma once

#include <utility>

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <unordered_set>
#include <vector>

#include "net/http/exchange.h"
#include "net/http/http_server.h"
#include "net/http/loop_delay.h"
#include "net/socket/stream_socket.h"
#include "os/memory_budget.h"
#include "os/time_slice.h"

namespace stator::net {

class HttpConnection;
class HttpWorker;

// What answers and the io thread share. Outlives the worker where an answer comes late. Any thread.
class Mailbox {
 public:
  explicit Mailbox(HttpWorker& worker) : worker_(&worker) {}
  // An answer or a step for the io thread; dropped once closed.
  void post(std::unique_ptr<ExchangeState> state);
  // The io thread calls `work`, even if it is about to end. Returns false once closed.
  bool post_work(std::function<void()> work);
  // All that was posted, in order. The io thread.
  void take(std::vector<std::unique_ptr<ExchangeState>>& out);
  // No post reaches the worker afterwards.
  void close();

 private:
  // Held while the io thread is woken. It often runs at once, so take() must not need this lock. Taken before mutex_.
  std::mutex worker_mutex_;
  HttpWorker* worker_;  // protected by worker_mutex_; null once closed
  std::mutex mutex_;
  std::vector<std::unique_ptr<ExchangeState>> posted_;  // protected by mutex_
};

struct ExchangeState {
  HttpRequest request;
  HttpResponse response;
  UniqueFunction<void(Exchange)> step;  // set: to be run; not set: `response` is the answer
  MemoryCharge charge;
  std::shared_ptr<os::RequestTrace> trace;
  std::string user;
  std::weak_ptr<HttpConnection> connection;
  UniqueFunction<void(HttpResponse)> submitter;  // set instead of `connection` by HttpServer::submit()
  std::shared_ptr<Mailbox> mailbox;
  HttpWorker* worker = nullptr;  // to be touched on its own thread only
  size_t worker_index = 0;
  // Set while the three above are a side thread's: the mailbox of the connection's thread.
  std::shared_ptr<Mailbox> home;
};

// What the io threads of one server share.
struct HttpShared {
  HttpLimits limits;
  TrustedProxies proxies;
  std::string thread_name;
  size_t threads = 1;  // without the side threads
  HttpHandler* handler = nullptr;
  std::shared_ptr<MemoryBudget> budget;
  std::atomic<uint64_t> open_connections{0};
  ClientCensus clients;
};

class HttpWorker {
 public:
  HttpWorker(std::shared_ptr<HttpShared> shared, size_t index);
  // Requires join() first.
  ~HttpWorker();

  void start();
  // Any thread. Idle connections close, others after their answers; keep-alive is refused from now on.
  void drain();
  // Waits until no connection is left; false at the deadline.
  bool wait_until_empty(std::chrono::steady_clock::time_point deadline);
  // Closes what is left, ends the thread.
  void join();

  // The rest: on the io thread.
  // `client` is the address that a trusted proxy has sent before the TLS handshake, or empty.
  void adopt(StreamSocket socket, std::string client);
  void submit(HttpRequest request, UniqueFunction<void(HttpResponse)> done);
  // An empty exchange for a request that begins; recycled ones first.
  std::unique_ptr<ExchangeState> new_exchange();
  void recycle(std::unique_ptr<ExchangeState> state);
  // Brings an answer (or runs a step) that was given on this thread.
  void deliver(std::unique_ptr<ExchangeState> state);
  void drain_mailbox();
  void move_aside(std::unique_ptr<ExchangeState> state);
  // Closes the connection that has waited longest for its client. `holding`: only one that holds memory. False if there is none.
  bool evict(bool holding, const HttpConnection* spared = nullptr);
  // The connection that has been idle longest, if that began before `before`. Otherwise null.
  std::shared_ptr<HttpConnection> longest_idle(std::chrono::steady_clock::time_point before) const;
  // The connection has bytes to write, or may read on: looked after once the present batch is through.
  void mark_dirty(std::shared_ptr<HttpConnection> connection) { dirty_.push_back(std::move(connection)); }
  void flush_dirty();
  void forget(const std::shared_ptr<HttpConnection>& connection);

  boost::asio::io_context& io() { return io_; }
  HttpShared& shared() { return *shared_; }
  const HttpLimits& limits() const { return shared_->limits; }
  const std::shared_ptr<Mailbox>& mailbox() const { return mailbox_; }
  size_t index() const { return index_; }
  bool draining() const { return draining_; }
  // Returns when this thread last found that it had stood still, which may be `now`.
  std::chrono::steady_clock::time_point last_stall(std::chrono::steady_clock::time_point now);
  LoopDelay& loop_delay() { return loop_delay_; }
  // When a connection that begins at `now` is old enough to be closed.
  std::chrono::steady_clock::time_point retirement_time(std::chrono::steady_clock::time_point now) const;
  // The Date header's value now.
  const std::string& date();

 private:
  static constexpr int kBatchMax =
      128;  // steps of the io thread: what waits behind them is not held up for long
  void run();
  void sweep();
  bool may_be_slow() const;

  const std::shared_ptr<HttpShared> shared_;
  const size_t index_;
  boost::asio::io_context io_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
  boost::asio::steady_timer sweep_timer_;
  LoopDelay loop_delay_{io_};
  const std::shared_ptr<Mailbox> mailbox_;
  std::thread thread_;

  // The io thread's.
  std::unordered_set<std::shared_ptr<HttpConnection>> connections_;
  std::vector<std::shared_ptr<HttpConnection>> dirty_;
  std::vector<std::unique_ptr<ExchangeState>> inbox_;
  std::vector<std::unique_ptr<ExchangeState>> free_;
  std::chrono::steady_clock::time_point last_stall_;
  int64_t date_seconds_ = 0;
  std::string date_;
  std::unique_ptr<HttpWorker> side_;  // started when it is first needed
  bool draining_ = false;
  bool stopping_ = false;
  os::TimeSlice time_slice_{1000};  // counts requests. At this rate, a short slice costs about a hundredth of a core

  std::mutex empty_mutex_;
  std::condition_variable empty_;
  bool is_empty_ = false;  // protected by empty_mutex_; known once it drains
};

}  // namespace stator::net
