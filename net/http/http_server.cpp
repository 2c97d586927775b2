// Listening, accepting, and the life of the io threads.
#include "net/http/http_server.h"

#include <unistd.h>

#include <utility>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <deque>
#include <future>
#include <vector>

#include "model/assert.h"
#include "net/socket/acceptor.h"
#include "net/http/http_connection.h"
#include "net/http/http_worker.h"
#include "net/socket/end_connection.h"
#include "net/socket/tls_handshakes.h"

namespace stator::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

using EvictionClock = std::chrono::steady_clock;

// Only adopted connections pile up; the others wait in the listen queue.
constexpr size_t kWaitingForRoomMax = 32;
// A search visits every connection, so a server whose connections are all busy does not repeat it for each new one.
constexpr std::chrono::milliseconds kIdleSearchPause{100};

// Handshakes get half of the connections, so that the server always has some that it can evict.
size_t handshakes_max(const HttpLimits& limits) {
  return limits.evicts || limits.idle_before_eviction ? (limits.connections_max + 1) / 2 : SIZE_MAX;
}

std::unique_ptr<TlsHandshakes> new_handshakes(const HttpServerOptions& options) {
  if (!options.tls) return nullptr;
  const size_t pending_max = handshakes_max(options.limits);
  return std::make_unique<TlsHandshakes>(options.tls, options.limits.handshake_deadline, pending_max, options.proxies,
                                         options.thread_name);
}

}  // namespace

class HttpServer::Impl {
 public:
  Impl(const HttpServerOptions& options, HttpHandler& handler);
  ~Impl() { stop(std::chrono::milliseconds(0)); }

  model::Result<void, ListenError> listen(const HttpServerOptions& options);
  void run();
  void adopt(int descriptor);
  void stop(std::chrono::milliseconds drain);
  void post(std::function<void()> work) { asio::post(workers_.front()->io(), std::move(work)); }
  void submit(HttpRequest request, UniqueFunction<void(HttpResponse)> done) {
    HttpWorker& worker = *workers_.front();
    asio::post(worker.io(), [&worker, request = std::move(request), done = std::move(done)]() mutable {
      worker.submit(std::move(request), std::move(done));
    });
  }
  uint16_t port() const { return acceptor_.port(); }
  const HttpShared& shared() const { return *shared_; }

 private:
  void accept();
  void on_accepted(tcp::socket socket);
  bool is_full() const { return shared_->open_connections.load(std::memory_order_relaxed) >= shared_->limits.connections_max; }
  void admit(tcp::socket socket);
  void make_room();
  void search_idle(size_t index, HttpWorker* owner, EvictionClock::time_point since);
  void on_search_ended(bool found);
  void on_handshake_ended();
  void refuse(tcp::socket socket);
  // Any thread: `descriptor` is the worker's now.
  void hand_over(HttpWorker& worker, tcp protocol, int descriptor, std::unique_ptr<TlsStream> tls, std::string client);
  void close_acceptor();

  const std::shared_ptr<HttpShared> shared_;
  std::vector<std::unique_ptr<HttpWorker>> workers_;
  std::unique_ptr<TlsHandshakes> handshakes_;  // null: there is no TLS
  // The first io thread's, once it runs.
  Acceptor acceptor_;
  size_t next_worker_ = 0;
  size_t handshaking_ = 0;  // connections that handshakes_ has not given back
  bool accept_paused_ = false;
  std::deque<tcp::socket> waiting_for_room_;  // a search runs while there are any
  EvictionClock::time_point next_search_;

  bool stopped_ = false;
};

HttpServer::Impl::Impl(const HttpServerOptions& options, HttpHandler& handler)
    : shared_(std::make_shared<HttpShared>()),
      workers_([&] {
        STATOR_ASSERT(options.threads >= 1, "a server needs a thread");
        STATOR_ASSERT(options.threads == 1 || !options.limits.evicts, "the thread that accepts has all connections");
        shared_->limits = options.limits;
        shared_->proxies = options.proxies;
        shared_->thread_name = options.thread_name;
        shared_->threads = options.threads;
        shared_->handler = &handler;
        shared_->budget = options.memory ? options.memory : std::make_shared<MemoryBudget>(options.limits.memory_bytes_max);
        std::vector<std::unique_ptr<HttpWorker>> workers;
        for (unsigned i = 0; i < options.threads; ++i)
          workers.push_back(std::make_unique<HttpWorker>(shared_, i));
        return workers;
      }()),
      handshakes_(new_handshakes(options)),
      acceptor_(workers_.front()->io()) {}

model::Result<void, ListenError> HttpServer::Impl::listen(const HttpServerOptions& options) {
  return acceptor_.open(options.host, options.port);
}

void HttpServer::Impl::run() {
  accept();
  for (const auto& worker : workers_) worker->start();
}

void HttpServer::Impl::accept() {
  // The thread of the handshakes is about to give up the oldest. Until it has, a burst waits in the listen queue: here it would
  // fill the port with connections that cannot be evicted.
  accept_paused_ = handshaking_ > handshakes_max(shared_->limits) || !waiting_for_room_.empty();
  if (accept_paused_) return;
  acceptor_.accept([this](tcp::socket socket) {
    on_accepted(std::move(socket));
    accept();
  });
}

void HttpServer::Impl::on_handshake_ended() {
  --handshaking_;
  if (accept_paused_ && acceptor_.is_open()) accept();
}

void HttpServer::Impl::adopt(int descriptor) {
  post([this, descriptor] {
    tcp::socket socket(workers_.front()->io());
    error_code error;
    const tcp protocol = acceptor_.socket().local_endpoint(error).protocol();  // the other process listens on the same host
    if (!error) socket.assign(protocol, descriptor, error);
    if (!error) return on_accepted(std::move(socket));
    ::close(descriptor);
  });
}

void HttpServer::Impl::refuse(tcp::socket socket) {
  if (handshakes_) return end_connection(socket);  // it would not understand
  HttpResponse response = shared_->handler->refusal(Refusal::kOverloaded);
  response.status = 503;
  std::string bytes;
  append_head(bytes, response, workers_.front()->date(), false);
  bytes += response.body;
  error_code ignored;
  socket.non_blocking(true, ignored);
  socket.write_some(asio::buffer(bytes), ignored);  // a fresh socket has room for it
  socket.shutdown(tcp::socket::shutdown_send, ignored);
}

void HttpServer::Impl::hand_over(HttpWorker& worker, tcp protocol, int descriptor, std::unique_ptr<TlsStream> tls,
                                 std::string client) {
  StreamSocket moved(tcp::socket(worker.io(), protocol, descriptor), std::move(tls));
  asio::post(worker.io(), [&worker, moved = std::move(moved), client = std::move(client)]() mutable {
    worker.adopt(std::move(moved), std::move(client));
  });
}

void HttpServer::Impl::on_accepted(tcp::socket socket) {
  const HttpLimits& limits = shared_->limits;
  if (waiting_for_room_.empty() && (!is_full() || (limits.evicts && workers_.front()->evict(false))))
    return admit(std::move(socket));
  if (!limits.idle_before_eviction || EvictionClock::now() < next_search_ || waiting_for_room_.size() >= kWaitingForRoomMax)
    return refuse(std::move(socket));
  waiting_for_room_.push_back(std::move(socket));
  if (waiting_for_room_.size() == 1) make_room();
}

void HttpServer::Impl::make_room() { search_idle(0, nullptr, EvictionClock::now() - *shared_->limits.idle_before_eviction); }

// A connection belongs to its io thread, so the search visits each in turn. `owner` has the oldest so far, idle from `since`.
void HttpServer::Impl::search_idle(size_t index, HttpWorker* owner, EvictionClock::time_point since) {
  if (index < workers_.size()) {
    HttpWorker* worker = workers_[index].get();
    asio::post(worker->io(), [this, index, owner, since, worker] {
      const auto older = worker->longest_idle(since);
      search_idle(index + 1, older ? worker : owner, older ? older->waiting_since() : since);
    });
    return;
  }
  if (owner == nullptr) return post([this] { on_search_ended(false); });
  asio::post(owner->io(), [this, owner, since] {
    // If it has received a request meanwhile, the next search finds another one.
    const auto idle = owner->longest_idle(since + EvictionClock::duration(1));
    if (idle) idle->close();
    post([this] { on_search_ended(true); });
  });
}

void HttpServer::Impl::on_search_ended(bool found) {
  if (!found) next_search_ = EvictionClock::now() + kIdleSearchPause;
  for (; !waiting_for_room_.empty(); waiting_for_room_.pop_front()) {
    tcp::socket& socket = waiting_for_room_.front();
    if (!is_full()) {
      admit(std::move(socket));
    } else if (found) {
      return make_room();
    } else {
      refuse(std::move(socket));
    }
  }
  if (accept_paused_ && acceptor_.is_open()) accept();
}

void HttpServer::Impl::admit(tcp::socket socket) {
  shared_->open_connections.fetch_add(1, std::memory_order_relaxed);
  HttpWorker& worker = *workers_[next_worker_];
  next_worker_ = (next_worker_ + 1) % workers_.size();
  error_code error;
  const auto protocol = socket.local_endpoint(error).protocol();
  const auto forget = [shared = shared_] { shared->open_connections.fetch_sub(1, std::memory_order_relaxed); };
  if (handshakes_) {
    ++handshaking_;
    auto done = [this, &worker, protocol, forget](int secured, std::unique_ptr<TlsStream> tls, std::string client) {
      tls == nullptr ? forget() : hand_over(worker, protocol, secured, std::move(tls), std::move(client));
      post([this] { on_handshake_ended(); });
    };
    return handshakes_->begin(std::move(socket), std::move(done));
  }
  if (&worker == workers_.front().get()) return worker.adopt(StreamSocket(std::move(socket)), {});
  // A socket belongs to one loop: taken from this one, given to the other.
  const int descriptor = error ? -1 : socket.release(error);
  if (error) return forget();
  hand_over(worker, protocol, descriptor, nullptr, {});
}

void HttpServer::Impl::close_acceptor() {
  std::promise<void> closed;
  asio::post(workers_.front()->io(), [&] {
    acceptor_.close();
    for (tcp::socket& socket : std::exchange(waiting_for_room_, {})) refuse(std::move(socket));
    closed.set_value();
  });
  closed.get_future().wait();
}

void HttpServer::Impl::stop(std::chrono::milliseconds drain) {
  if (std::exchange(stopped_, true) || port() == 0) return;
  close_acceptor();
  if (handshakes_) handshakes_->stop();
  const auto deadline = std::chrono::steady_clock::now() + drain;
  for (const auto& worker : workers_) worker->drain();
  for (const auto& worker : workers_) worker->wait_until_empty(deadline);
  for (const auto& worker : workers_) worker->join();
}

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpServer::~HttpServer() = default;

model::Result<std::unique_ptr<HttpServer>, ListenError> HttpServer::start(const HttpServerOptions& options,
                                                                          HttpHandler& handler) {
  auto impl = std::make_unique<Impl>(options, handler);
  if (auto listening = impl->listen(options); !listening) return model::Failure(std::move(listening).error());
  impl->run();
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

uint16_t HttpServer::port() const { return impl_->port(); }
void HttpServer::stop(std::chrono::milliseconds drain) { impl_->stop(drain); }
void HttpServer::adopt(int descriptor) { impl_->adopt(descriptor); }

void HttpServer::post(std::function<void()> work) { impl_->post(std::move(work)); }
void HttpServer::submit(HttpRequest request, UniqueFunction<void(HttpResponse)> done) {
  impl_->submit(std::move(request), std::move(done));
}
uint64_t HttpServer::open_connections() const {
  return impl_->shared().open_connections.load(std::memory_order_relaxed);
}
uint64_t HttpServer::connections_max() const { return impl_->shared().limits.connections_max; }
ClientCensus::Client HttpServer::largest_client() const { return impl_->shared().clients.largest(); }
uint64_t HttpServer::memory_bytes() const { return impl_->shared().budget->used(); }

}  // namespace stator::net
