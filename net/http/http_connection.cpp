// One connection's reading, its request in flight, and its writing. One recv and one send a request in the
// usual case: what is read is parsed at once, answers are sent when the batch that brought them is through.
#include "net/http/http_connection.h"

#include <sys/socket.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>
#include <new>
#include <utility>

#include "model/assert.h"
#include "monitoring/log_limiter.h"
#include "net/http/body_memory.h"
#include "net/http/source_header.h"
#include "net/socket/input_age.h"
#include "net/socket/proxy_header.h"

namespace stator::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using std::chrono::steady_clock;

constexpr size_t kReadBytesFirst = 4 * 1024;    // a usual request, whole
constexpr size_t kReadBytesKept = 16 * 1024;    // a larger buffer is given back after its request
constexpr size_t kReadBytesMax = 64 * 1024;     // unless heads may be larger
constexpr size_t kSegmentBytes = 64 * 1024;     // small answers share a segment up to this
constexpr size_t kOwnSegmentBytes = 16 * 1024;  // a body from this size on is not copied
constexpr size_t kSegmentKeptBytes = 16 * 1024;
constexpr size_t kSegmentsAWrite = 16;
constexpr size_t kOutBytesHigh = 1024 * 1024;  // above it no more requests are taken from this client
constexpr uint64_t kExchangeBytes = 4 * 1024;  // what a request costs before its body
constexpr size_t kBodyStep = 64 * 1024;        // the budget is asked in such steps while a body arrives
constexpr size_t kSentSegmentsMax = 64;        // written segments kept in the list before it is cut
constexpr auto kLingerTime = std::chrono::seconds(10);
static_assert(kProxyHeaderBytesMax <= kReadBytesFirst, "the buffer does not grow before a request begins");

size_t read_bytes_max(const HttpLimits& limits) {
  return std::max<size_t>(kReadBytesMax, limits.head_bytes_max + kReadBytesFirst);
}

// Where there is no memory for what a client wants, its connection ends, not the process.
template <class Step>
void or_close(HttpConnection& connection, Step step) {
  try {
    step();
  } catch (const std::bad_alloc&) {
    static monitoring::LogLimiter limiter;
    limiter.log_error("a client's connection is closed, because the process is out of memory");
    connection.close();
  }
}

}  // namespace

HttpConnection::HttpConnection(HttpWorker& worker, StreamSocket socket, std::string client)
    : worker_(worker),
      socket_(std::move(socket)),
      source_(std::move(client)),
      parser_(worker.limits()),
      in_charge_(worker.shared().budget),
      out_charge_(worker.shared().budget) {
  if (!source_.empty()) return;
  error_code gone;
  const asio::ip::tcp::endpoint peer = socket_.tcp().remote_endpoint(gone);
  if (!gone) source_ = peer.address().to_string();
  awaits_proxy_header_ = is_from_proxy_ = !socket_.is_secure() && is_trusted_proxy(worker.shared().proxies, source_);
}

void HttpConnection::start() {
  error_code ignored;
  socket_.tcp().non_blocking(true, ignored);
  socket_.tcp().set_option(asio::ip::tcp::no_delay(true), ignored);
  waiting_since_ = steady_clock::now();
  retire_at_ = worker_.retirement_time(waiting_since_);
  read_deadline_ = waiting_since_ + std::min(worker_.limits().silence_deadline, worker_.limits().idle_deadline);
  read();
}

// --- Reading

void HttpConnection::make_room() {
  if (in_begin_ == in_end_) {
    in_begin_ = in_end_ = 0;
    if (in_.size() > kReadBytesKept && incoming_ == nullptr) {
      in_.clear();
      in_.shrink_to_fit();
    }
  } else if (in_begin_ > 0) {
    std::copy(in_.begin() + static_cast<std::ptrdiff_t>(in_begin_),
              in_.begin() + static_cast<std::ptrdiff_t>(in_end_), in_.begin());
    in_end_ -= in_begin_;
    in_begin_ = 0;
  }
  if (in_.empty()) in_.resize(kReadBytesFirst);
  // It counts while it waits for the rest of a request. Between requests it is small, and there are only so many.
  if (incoming_ == nullptr) return;
  in_charge_.grow(in_.size());
  const size_t larger = std::min(read_bytes_max(worker_.limits()), in_.size() * 4);
  const bool wanted = larger > in_.size() && (in_end_ == in_.size() || in_body_);
  if (wanted && in_charge_.try_grow(larger - in_.size())) in_.resize(larger);
}

void HttpConnection::read() {
  if (reading_ || closed_ || read_closed_) return;
  if (lingering_ || endless_) in_begin_ = in_end_ = 0;
  make_room();
  if (in_end_ == in_.size()) {
    if (incoming_ == nullptr) return;  // requests that wait for the one in flight: flush() reads on
    const bool may_grow = in_.size() < read_bytes_max(worker_.limits());  // else it is a chunk header that never ends
    return refuse(may_grow ? Refusal::kOverloaded : Refusal::kMalformed);
  }
  reading_ = true;
  socket_.async_read_some(
      asio::buffer(in_.data() + in_end_, in_.size() - in_end_),
      [self = shared_from_this()](const error_code& error, size_t bytes) { self->on_read(error, bytes); });
}

void HttpConnection::on_read(const error_code& error, size_t bytes) {
  reading_ = false;
  in_charge_.release();
  if (closed_) return;
  if (error && (error != asio::error::eof || endless_)) return close();
  if (error) {
    read_closed_ = true;
    if (lingering_) return close();
  } else if (lingering_ || endless_) {
    return read();  // what it still sends is ignored
  }
  in_end_ += bytes;
  measure_delay(steady_clock::now());  // now, because reading on lets the rest of a large body arrive
  or_close(*this, [this] { process(); });
  worker_.flush_dirty();
}

bool HttpConnection::may_parse() const {
  return !closed_ && !last_request_ && !in_flight_ && out_bytes_ < kOutBytesHigh;
}

void HttpConnection::process() {
  while (in_begin_ < in_end_ && may_parse()) {
    if (!step()) break;
  }
  if (read_closed_) return on_end_of_input();
  // Also while a request is in flight, so that a client that goes is noticed. What it sends meanwhile fills the buffer; then
  // TCP tells it to wait.
  if (!last_request_ && out_bytes_ < kOutBytesHigh) read();
}

// The client sends no more. It may still want its responses, but more likely it has left.
void HttpConnection::on_end_of_input() {
  if (in_flight_ && in_flight_->trace) in_flight_->trace->set_client_closed();
  if (!may_parse()) return;  // flush() comes back
  last_request_ = true;
  if (incoming_ != nullptr) worker_.recycle(std::move(incoming_));  // cut off in the middle: nothing to answer
  if (out_bytes_ == 0) close();
}

// Takes one step on the bytes that are there; false where it needs more.
bool HttpConnection::step() {
  if (incoming_ == nullptr) {
    if (awaits_proxy_header_ && !take_proxy_header()) return false;
    // RFC 9112 2.2: empty lines before a request are to be ignored.
    while (in_begin_ < in_end_ && (in_[in_begin_] == '\r' || in_[in_begin_] == '\n')) ++in_begin_;
    if (in_begin_ == in_end_) return false;
    begin_request();
  }
  std::string_view bytes(in_.data() + in_begin_, in_end_ - in_begin_);
  const auto status = parser_.feed(bytes);
  in_begin_ = in_end_ - bytes.size();
  switch (status) {
    case RequestParser::Status::kRefused:
      if (has_untrusted_proxy_header()) {
        log_refused_proxy_header(source_, false);
        refuse(Refusal::kUntrustedProxy);
      } else {
        refuse(parser_.refusal());
      }
      return false;
    case RequestParser::Status::kHead: {
      if (!on_head()) return false;
      // A request without a body is complete now; no further byte will say so.
      std::string_view none;
      if (parser_.feed(none) == RequestParser::Status::kDone) on_request();
      return true;
    }
    case RequestParser::Status::kNeedMore:
      on_body_bytes();
      return false;
    case RequestParser::Status::kDone:
      on_body_bytes();
      on_request();
      return true;
  }
  return false;
}

// Returns whether the requests can be read.
bool HttpConnection::take_proxy_header() {
  ProxyHeader header = parse_proxy_header({in_.data() + in_begin_, in_end_ - in_begin_});
  if (header.status == ProxyHeader::Status::kIncomplete) return false;
  awaits_proxy_header_ = false;
  if (header.status == ProxyHeader::Status::kInvalid) {
    log_refused_proxy_header(source_, true);
    refuse(Refusal::kMalformed);
    return false;
  }
  in_begin_ += header.size;
  if (header.client.empty()) return true;
  worker_.shared().clients.add(header.client);
  worker_.shared().clients.remove(std::exchange(source_, std::move(header.client)));
  return true;
}

// A header is no HTTP, so the parser refuses it in any case. This only finds the cause.
bool HttpConnection::has_untrusted_proxy_header() const {
  if (is_from_proxy_ || socket_.is_secure()) return false;
  return parse_proxy_header({in_.data(), in_end_}).status == ProxyHeader::Status::kValid;
}

void HttpConnection::begin_request() {
  incoming_ = worker_.new_exchange();
  in_body_ = body_refused_ = false;
  parser_.begin(incoming_->request);
  read_deadline_ = steady_clock::now() + worker_.limits().head_deadline;
}

bool HttpConnection::on_head() {
  in_body_ = true;
  read_deadline_ += worker_.limits().body_deadline;
  const uint64_t length = parser_.content_length().value_or(0);
  if (worker_.limits().evicts) {
    const uint64_t needed = kExchangeBytes + incoming_->request.head_bytes() + length + kBodyStep + kReadBytesMax;
    while (!worker_.shared().budget->has_room(needed) && worker_.evict(true, this)) continue;
  }
  if (!incoming_->charge.try_grow(kExchangeBytes + incoming_->request.head_bytes()) ||
      (length > kBodyStep && !worker_.shared().budget->has_room(length))) {
    if (parser_.expects_continue()) {
      refuse(Refusal::kOverloaded);  // it has not sent the body, and should not
      return false;
    }
    refuse_body();
  } else if (parser_.expects_continue()) {
    out_.emplace_back("HTTP/1.1 100 Continue\r\n\r\n");
    out_bytes_ += out_.back().size();
    mark_dirty();
  }
  return true;
}

// The budget has no room: reads the body to nowhere, so that the client gets to read the answer and may keep
// its connection for the retry.
void HttpConnection::refuse_body() {
  body_refused_ = true;
  parser_.discard_body();
  free_body(incoming_->request.body);
  incoming_->charge.release();
}

// The budget is asked for the body as it arrives, not as it was announced: a client that announces much and
// sends nothing takes nothing from the others.
void HttpConnection::on_body_bytes() {
  if (!in_body_ || body_refused_) return;
  const uint64_t held = incoming_->request.body.size();
  // Small bodies are counted to the byte, large ones in steps.
  const uint64_t counted = held < kBodyStep ? held : (held + kBodyStep - 1) / kBodyStep * kBodyStep;
  const uint64_t wanted = kExchangeBytes + incoming_->request.head_bytes() + counted;
  if (wanted <= incoming_->charge.bytes()) return;
  if (!incoming_->charge.try_grow(wanted - incoming_->charge.bytes())) refuse_body();
}

// Bytes can be old if they are the first of the connection or the first after a stall, or if they follow old ones.
void HttpConnection::measure_delay(TimePoint now) {
  const TimePoint stall = worker_.last_stall(now);
  if (delay_measured_ > stall) return;
  auto [age, peer_closed] = input_age(socket_.tcp().native_handle());
  // The alert that closes a TLS connection hides the age of the bytes before it, so assume the worst.
  if (peer_closed && socket_.is_secure() && stall > waiting_since_)
    age = std::max(age, std::chrono::floor<std::chrono::milliseconds>(now - waiting_since_));
  delay_ = std::max(delay_, age);
  delay_measured_ = age.count() == 0 ? now : TimePoint();
}

std::shared_ptr<os::RequestTrace> HttpConnection::begin_trace() {
  measure_delay(waiting_since_);
  const auto delay = std::exchange(delay_, {});
  auto trace = std::make_shared<os::RequestTrace>(waiting_since_ - delay);
  if (worker_.shared().limits.measures_loop_delay) trace->add_wait(worker_.loop_delay().sample(waiting_since_));
  // The end of the input would be read only after the request has started.
  if (delay.count() != 0 && input_age(socket_.tcp().native_handle()).peer_closed) trace->set_client_closed();
  return trace;
}

void HttpConnection::on_request() {
  std::unique_ptr<ExchangeState> state = std::move(incoming_);
  in_body_ = false;
  waiting_since_ = steady_clock::now();
  read_deadline_ = waiting_since_ + worker_.limits().idle_deadline;
  InFlight& in_flight = in_flight_.emplace(InFlight{});
  in_flight.head_only = state->request.method == Method::kHead;
  in_flight.keep_alive = state->request.keep_alive;
  if (!in_flight.keep_alive) last_request_ = true;
  state->trace = in_flight.trace = begin_trace();
  if (body_refused_) {
    HttpResponse response = worker_.shared().handler->refusal(Refusal::kOverloaded);
    response.status = 503;
    worker_.recycle(std::move(state));
    return answer(std::move(response), MemoryCharge(worker_.shared().budget));
  }
  state->connection = weak_from_this();
  state->request.add_header(kSourceHeader, source_);
  if (socket_.is_secure()) state->request.add_header(kSecureHeader, "1");
  worker_.shared().handler->handle(Exchange(std::move(state)));
}

void HttpConnection::refuse(Refusal why) {
  static constexpr std::array<uint16_t, 8> kStatus{400, 408, 413, 431, 501, 503, 505, 400};
  last_request_ = must_linger_ = true;
  in_begin_ = in_end_;
  if (incoming_ != nullptr) worker_.recycle(std::move(incoming_));
  in_flight_.emplace(InFlight{});
  HttpResponse response = worker_.shared().handler->refusal(why);
  response.status = kStatus[static_cast<size_t>(why)];
  answer(std::move(response), MemoryCharge(worker_.shared().budget));
}

// --- Answers

void HttpConnection::answer(HttpResponse response, MemoryCharge charge) {
  if (closed_) return;
  STATOR_ASSERT(in_flight_ && !in_flight_->answered, "a request is answered once");
  in_flight_->answered = true;
  in_flight_->response = std::move(response);
  in_flight_->charge = std::move(charge);
  mark_dirty();
}

std::optional<size_t> HttpConnection::begin_endless(const HttpResponse& head) {
  if (closed_) return std::nullopt;
  STATOR_ASSERT(in_flight_ && !in_flight_->answered && !in_flight_->endless, "an answer begins once");
  in_flight_->endless = last_request_ = endless_ = true;
  std::string text;
  append_endless_head(text, head, worker_.date());
  send_part(text);
  read();  // to hear when the client leaves
  return out_bytes_;
}

std::optional<size_t> HttpConnection::send_part(std::string_view part) {
  if (closed_) return std::nullopt;
  out_bytes_ += part.size();
  // Only unsent bytes are charged, and a segment is freed only when all of it is sent. So segments have to be small.
  while (!part.empty()) {
    const std::string_view piece = part.substr(0, kSegmentBytes);
    if (out_at_ == out_.size() || out_.back().size() + piece.size() > kSegmentBytes) out_.emplace_back();
    out_.back().append(piece);
    part.remove_prefix(piece.size());
  }
  charge_unsent();
  mark_dirty();
  return out_bytes_;
}

void HttpConnection::mark_dirty() {
  if (dirty_) return;
  dirty_ = true;
  worker_.mark_dirty(shared_from_this());
}

// An endless response ends with its connection.
void HttpConnection::append_answer() {
  if (!in_flight_->answered) return;
  if (in_flight_->endless) {
    close_after_write_ = true;
  } else {
    append_response(*in_flight_);
  }
  in_flight_.reset();
}

void HttpConnection::append_response(InFlight& answered) {
  HttpResponse& response = answered.response;
  if (in_begin_ < in_end_) retire_at_ = TimePoint::max();  // a client that pipelines would lose the requests behind this one
  if (worker_.draining() || response.close || (waiting_since_ >= retire_at_ && !has_unread_input())) {
    answered.keep_alive = false;
    last_request_ = true;
  }
  // No answer comes after this one. The requests behind it were sent in hope; nobody reads their answers.
  if (!answered.keep_alive) close_after_write_ = true;
  if (out_at_ == out_.size() || out_.back().size() >= kSegmentBytes) out_.emplace_back();
  const size_t before = out_.back().size();
  append_head(out_.back(), response, worker_.date(), answered.keep_alive);
  out_bytes_ += out_.back().size() - before;
  if (answered.head_only || response.body.empty()) return;
  out_bytes_ += response.body.size();
  if (response.body.size() < kOwnSegmentBytes) {
    out_.back().append(response.body);
    return;
  }
  out_.push_back(std::move(response.body));
  out_.emplace_back();
}

// --- Writing

void HttpConnection::flush() {
  dirty_ = false;
  if (closed_ || lingering_) return;
  or_close(*this, [this] {
    if (in_flight_) append_answer();
    if (!writing_) write();
    charge_unsent();
    if (closed_ || lingering_) return;
    process();  // what it sent meanwhile
  });
}

void HttpConnection::write() {
  while (out_bytes_ > 0) {
    std::array<asio::const_buffer, kSegmentsAWrite> buffers;
    size_t count = 0;
    for (size_t i = out_at_; i < out_.size() && count < buffers.size(); ++i) {
      const size_t skip = i == out_at_ ? out_offset_ : 0;
      if (out_[i].size() <= skip) continue;
      buffers[count++] = asio::buffer(out_[i].data() + skip, out_[i].size() - skip);
    }
    error_code error;
    size_t sent = socket_.write_some({buffers.data(), count}, error);
    if (error == asio::error::would_block || error == asio::error::try_again) {
      if (!writing_) write_deadline_ = steady_clock::now() + worker_.limits().write_deadline;
      writing_ = true;
      socket_.tcp().async_wait(asio::ip::tcp::socket::wait_write,
                         [self = shared_from_this()](const error_code& failed) {
                           if (failed || self->closed_) return;
                           self->writing_ = false;
                           self->mark_dirty();
                           self->worker_.flush_dirty();
                         });
      return;
    }
    if (error) return close();
    out_bytes_ -= sent;
    while (sent > 0) {
      const size_t left = out_[out_at_].size() - out_offset_;
      if (sent < left) {
        out_offset_ += sent;
        break;
      }
      sent -= left;
      out_offset_ = 0;
      if (out_[out_at_].capacity() > kSegmentKeptBytes) std::string().swap(out_[out_at_]);
      ++out_at_;
    }
    if (out_at_ > kSentSegmentsMax) {
      out_.erase(out_.begin(), out_.begin() + static_cast<std::ptrdiff_t>(out_at_));
      out_at_ = 0;
    }
  }
  written();
}

void HttpConnection::written() {
  // One small segment stays for the next answer.
  if (!out_.empty()) {
    out_.resize(1);
    out_.front().clear();
    out_at_ = out_offset_ = 0;
  }
  // A client that was still taking its answer when the draining began is done with it now.
  const bool last = last_request_ || worker_.draining();
  if (close_after_write_ || (last && !in_flight_ && incoming_ == nullptr)) {
    if (must_linger_ || in_begin_ < in_end_) return linger();
    return close();
  }
}

// What a socket takes at once costs nothing here.
void HttpConnection::charge_unsent() {
  if (out_bytes_ > out_charge_.bytes()) {
    out_charge_.grow(out_bytes_ - out_charge_.bytes());
  } else if (out_bytes_ < out_charge_.bytes()) {
    out_charge_.shrink(out_charge_.bytes() - out_bytes_);
  }
}

void HttpConnection::linger() {
  socket_.end_writing();
  if (read_closed_ || worker_.draining()) return close();
  lingering_ = true;
  read_deadline_ = steady_clock::now() + kLingerTime;
  read();
}

// --- Ends

void HttpConnection::drain() {
  if (lingering_ || endless_ || (is_idle() && !has_unread_input())) close();
}

bool HttpConnection::overdue(TimePoint now) const {
  if (closed_) return false;
  if (writing_ && now > write_deadline_) return true;
  // Where memory is short, those who keep it and take nothing go first.
  const HttpLimits& limits = worker_.limits();
  const auto blocked = limits.write_deadline - limits.write_deadline_pressed;
  if (writing_ && now > write_deadline_ - blocked && worker_.shared().budget->is_short()) return true;
  if (now <= read_deadline_) return false;
  // Requests in flight have deadlines of their own, kept by the handler.
  return lingering_ || incoming_ != nullptr || (!in_flight_ && out_bytes_ == 0);
}

void HttpConnection::on_deadline() {
  if (closed_) return;
  if (incoming_ != nullptr && !lingering_ && !writing_) return refuse(Refusal::kTimeout);
  close();
}

void HttpConnection::close() {
  if (closed_) return;
  closed_ = true;
  socket_.close();
  if (in_flight_ && in_flight_->trace) in_flight_->trace->set_client_closed();
  in_flight_.reset();
  out_.clear();
  out_bytes_ = 0;
  out_charge_.release();
  in_charge_.release();
  if (incoming_ != nullptr) worker_.recycle(std::move(incoming_));
  worker_.forget(shared_from_this());
}

}  // namespace stator::net
