// One object a handshake, which keeps itself until it is over (tls_handshakes.h).
#include "net/socket/tls_handshakes.h"

#include <pthread.h>
#include <spdlog/spdlog.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "net/socket/end_connection.h"
#include "net/socket/proxy_header.h"

namespace stator::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

// To whoever speaks plain HTTP here: an SDK shows the message.
constexpr std::string_view kUseHttps =
    "HTTP/1.1 400 Bad Request\r\nContent-Type: application/x-amz-json-1.0\r\nConnection: close\r\nContent-Length: 120\r\n\r\n"
    R"({"__type":"com.amazon.coral.validate#ValidationException","message":"This port speaks HTTPS: use an https:// endpoint"})"
    "\n";
static_assert(kUseHttps.size() - kUseHttps.find("\r\n\r\n") - 4 == 120);

}  // namespace

class TlsHandshakes::Handshake : public std::enable_shared_from_this<Handshake> {
 public:
  Handshake(asio::io_context& io, std::list<Handshake*>& pending, const TrustedProxies& proxies, Tcp::socket socket,
            TlsContext context, Done done)
      : pending_(pending),
        proxies_(proxies),
        place_(pending.insert(pending.end(), this)),
        socket_(std::move(socket)),
        timer_(io),
        tls_(std::make_unique<TlsStream>(std::move(context), socket_.native_handle(), TlsStream::Side::kServer)),
        done_(std::move(done)) {}
  ~Handshake() { leave_list(); }

  // The handler that waits for the socket then gives up.
  void evict() {
    leave_list();
    end_connection(socket_);
  }

  void start(std::chrono::milliseconds deadline) {
    error_code ignored;
    socket_.non_blocking(true, ignored);
    timer_.expires_after(deadline);
    timer_.async_wait([self = shared_from_this()](const error_code& cancelled) {
      if (!cancelled) end_connection(self->socket_);  // whoever waits for it is told
    });
    read_proxy_header();
  }

 private:
  void leave_list() {
    if (place_ != pending_.end()) pending_.erase(std::exchange(place_, pending_.end()));
  }

  void wait(Tcp::socket::wait_type what, void (Handshake::*next)()) {
    socket_.async_wait(what, [self = shared_from_this(), next](const error_code& failed) {
      if (failed || !self->socket_.is_open()) return self->give_up();
      (*self.*next)();
    });
  }

  // OpenSSL reads from the socket itself, so this peeks, and takes only the bytes of a header.
  void read_proxy_header() {
    using Status = ProxyHeader::Status;
    error_code error;
    const auto room = asio::buffer(buffer_) + header_bytes_;
    const size_t seen = socket_.receive(room, Tcp::socket::message_peek, error);
    if (error == asio::error::would_block) return wait(Tcp::socket::wait_read, &Handshake::read_proxy_header);
    if (error) return give_up();
    ProxyHeader header = parse_proxy_header({buffer_.data(), header_bytes_ + seen});
    if (header.status == Status::kAbsent) return step();
    if (header.status != Status::kIncomplete && !accepts(header)) return give_up();
    const size_t wanted = header.status == Status::kValid ? header.size - header_bytes_ : seen;
    if (socket_.receive(asio::buffer(room, wanted), 0, error) != wanted) return give_up();
    header_bytes_ += wanted;
    if (header.status == Status::kIncomplete) return wait(Tcp::socket::wait_read, &Handshake::read_proxy_header);
    client_ = std::move(header.client);
    step();
  }

  bool accepts(const ProxyHeader& header) const {
    error_code gone;
    const std::string peer = socket_.remote_endpoint(gone).address().to_string();
    if (gone) return false;
    const bool is_trusted = is_trusted_proxy(proxies_, peer);
    if (is_trusted && header.status == ProxyHeader::Status::kValid) return true;
    log_refused_proxy_header(peer, is_trusted);
    return false;
  }

  void step() {
    error_code error;
    tls_->handshake(error);
    if (error == asio::error::would_block)
      return wait(tls_->waits_to_write() ? Tcp::socket::wait_write : Tcp::socket::wait_read, &Handshake::step);
    if (!error) return finish();
    if (!tls_->met_http()) {
      spdlog::debug("a client's TLS handshake failed: {}", error.message());
      return give_up();
    }
    error_code ignored;
    socket_.write_some(asio::buffer(kUseHttps), ignored);  // a fresh socket has room for it
    socket_.shutdown(Tcp::socket::shutdown_send, ignored);
    drain();
  }

  void finish() {
    timer_.cancel();
    error_code error;
    const int descriptor = socket_.release(error);
    if (error) return give_up();
    done_(descriptor, std::move(tls_), std::move(client_));
  }

  // What it still sends is thrown away, so that the system does not reset the connection under the answer.
  void drain() {
    socket_.async_read_some(asio::buffer(buffer_), [self = shared_from_this()](const error_code& error, size_t) {
      if (error) return self->give_up();
      self->drain();
    });
  }

  void give_up() {
    timer_.cancel();
    tls_.reset();
    end_connection(socket_);
    done_(-1, nullptr, {});
  }

  std::list<Handshake*>& pending_;
  const TrustedProxies& proxies_;
  std::list<Handshake*>::iterator place_;
  Tcp::socket socket_;
  asio::steady_timer timer_;
  std::unique_ptr<TlsStream> tls_;
  Done done_;
  std::array<char, kProxyHeaderBytesMax> buffer_;
  size_t header_bytes_ = 0;  // that have been taken from the socket into buffer_
  std::string client_;
};

TlsHandshakes::TlsHandshakes(std::shared_ptr<TlsCredentials> credentials, std::chrono::milliseconds deadline, size_t pending_max,
                             TrustedProxies proxies, const std::string& thread_name)
    : credentials_(std::move(credentials)),
      deadline_(deadline),
      pending_max_(pending_max),
      proxies_(std::move(proxies)),
      io_(1),
      work_(io_.get_executor()) {
  thread_ = std::thread([this, name = thread_name + "-tls"] {
    pthread_setname_np(pthread_self(), name.c_str());
    io_.run();
  });
}

TlsHandshakes::~TlsHandshakes() { stop(); }

void TlsHandshakes::stop() {
  io_.stop();
  if (thread_.joinable()) thread_.join();
}

void TlsHandshakes::begin(Tcp::socket socket, Done done) {
  // A socket belongs to one loop: taken from the other, given to this one.
  error_code error;
  const auto protocol = socket.local_endpoint(error).protocol();
  const int descriptor = error ? -1 : socket.release(error);
  if (error) return done(-1, nullptr, {});
  asio::post(io_, [this, moved = Tcp::socket(io_, protocol, descriptor), done = std::move(done)]() mutable {
    if (pending_.size() >= pending_max_) pending_.front()->evict();
    std::make_shared<Handshake>(io_, pending_, proxies_, std::move(moved), credentials_->current(), std::move(done))
        ->start(deadline_);
  });
}

}  // namespace stator::net
