// HttpConnection: one client. Reads its requests, hands them to the handler one after the other, writes the answers.
// Internal to net/; lives on its worker's io thread.
//
// A request that was sent before the one in front of it was answered waits: hardly a request here is safe (all are POSTs), and
// they are to take effect in their order (RFC 9112, 9.3.2).
//
//            bytes                    last byte of a request                   answered
//   idle ───────────▶ reading head ─▶ reading body ─▶ in flight ─────────────────────▶ idle
//     │ idle deadline      │ deadline, refusal                │ Connection: close, EOF, draining
//     ▼                    ▼                                  ▼
//   closed ◀───────── lingering: the answer is out; what the client still sends is read and thrown away, so
//                     that the kernel does not reset the connection under the answer
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/http/http_parser.h"
#include "net/http/http_worker.h"
#include "net/socket/stream_socket.h"

namespace stator::net {

class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  HttpConnection(HttpWorker& worker, StreamSocket socket, std::string client);

  void start();
  // The answer to the request in flight. Written by the next flush().
  void answer(HttpResponse response, MemoryCharge charge);
  // An answer that goes on until answer() ends it (Exchange::begin). No request is read after it.
  std::optional<size_t> begin_endless(const HttpResponse& head);
  std::optional<size_t> send_part(std::string_view part);
  // Writes what is ready; reads on where that made room.
  void flush();
  // Lets what is in flight be answered, then closes.
  void drain();
  // Whether a deadline of its own has passed; then on_deadline() answers 408 or closes.
  bool overdue(TimePoint now) const;
  void on_deadline();
  // At once. Answers that come later are dropped.
  void close();

  const std::string& source() const { return source_; }

  // For eviction. It waits for its client unless the handler has its request.
  bool waits_for_client() const { return !in_flight_; }
  TimePoint waiting_since() const { return waiting_since_; }
  bool holds_memory() const { return incoming_ != nullptr || out_bytes_ != 0; }
  bool is_idle() const { return !in_flight_ && !holds_memory(); }
  // Whether bytes have arrived that are not parsed yet. It costs a system call.
  bool has_unread_input() {
    boost::system::error_code ignored;
    return in_begin_ < in_end_ || socket_.tcp().available(ignored) != 0;
  }

 private:
  // What is known of the request in flight, and its answer.
  struct InFlight {
    bool answered = false;
    bool head_only = false;  // a HEAD request: no body in the answer
    bool keep_alive = false;
    bool endless = false;  // its head has been queued, and its body comes in parts
    HttpResponse response;
    MemoryCharge charge;
    std::shared_ptr<os::RequestTrace> trace;  // null if the request was refused
  };

  void read();
  void on_read(const boost::system::error_code& error, size_t bytes);
  void process();
  bool step();
  bool take_proxy_header();
  bool has_untrusted_proxy_header() const;
  void begin_request();
  bool on_head();
  void on_body_bytes();
  void on_request();
  void measure_delay(TimePoint now);
  std::shared_ptr<os::RequestTrace> begin_trace();
  void on_end_of_input();
  void refuse_body();
  void refuse(Refusal why);
  bool may_parse() const;
  void mark_dirty();

  void append_answer();
  void append_response(InFlight& answered);
  void write();
  void written();
  void charge_unsent();
  void linger();
  void make_room();

  HttpWorker& worker_;
  StreamSocket socket_;
  std::string source_;  // the client's address; empty if it had already left
  bool is_from_proxy_ = false;        // a trusted one, without TLS
  bool awaits_proxy_header_ = false;  // only the first bytes can be one: later ones are the client's
  RequestParser parser_;

  std::vector<char> in_;  // [in_begin_, in_end_) is unread
  size_t in_begin_ = 0;
  size_t in_end_ = 0;
  bool reading_ = false;    // a read is under way: in_ must stay where it is
  MemoryCharge in_charge_;  // for in_, while it waits for the rest of a request

  std::unique_ptr<ExchangeState> incoming_;  // the request being read
  bool in_body_ = false;
  bool body_refused_ = false;  // the budget had no room: the body is thrown away, the answer is 503
  bool last_request_ = false;  // no request is read after the present ones
  bool read_closed_ = false;   // the client sends no more
  bool endless_ = false;       // the last answer goes on until one side ends it
  bool lingering_ = false;
  bool must_linger_ = false;  // bytes of the client are still under way when the last answer goes out
  bool closed_ = false;
  bool dirty_ = false;

  std::optional<InFlight> in_flight_;  // never beside incoming_

  std::vector<std::string> out_;  // to be written, in order
  size_t out_at_ = 0;             // the first segment not written yet
  size_t out_offset_ = 0;         // and where in it
  size_t out_bytes_ = 0;          // in all, not written yet
  MemoryCharge out_charge_;       // for out_bytes_, while the client does not take them
  bool writing_ = false;          // the socket is full: waiting to write
  bool close_after_write_ = false;

  TimePoint delay_measured_;  // zero: the next bytes have to be measured
  std::chrono::milliseconds delay_{};  // how long the incoming request lay unread
  TimePoint waiting_since_;   // when it was accepted, or its last request was complete
  TimePoint retire_at_;       // a request from then on is the last one
  TimePoint read_deadline_;   // of idle, head, body or lingering, whichever the connection is in
  TimePoint write_deadline_;  // meaningful while writing_
};

}  // namespace stator::net
