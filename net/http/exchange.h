// Exchange: one request and the right to answer it once, later, from any thread. It outlives its connection
// safely: an answer to a connection that is gone is dropped.
//
//   io thread: read ─▶ HttpHandler::handle(Exchange) ─▶ ... any thread ... ─▶ respond() ────┐ one post
//                                                                       └──▶ resume(step) ─┤ a batch
//   io thread: step, write ◀───────────────────────────────────────────────────────────────┘
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "net/http/http_message.h"
#include "net/socket/unique_function.h"
#include "os/memory_budget.h"
#include "os/request_trace.h"

namespace stator::net {

using os::MemoryBudget;
using os::MemoryCharge;

struct ExchangeState;

class Exchange {
 public:
  Exchange();
  explicit Exchange(std::unique_ptr<ExchangeState> state);
  Exchange(Exchange&&) noexcept;
  Exchange& operator=(Exchange&&) noexcept;
  // An exchange that nobody answered answers 500, so that the answers behind it on its connection are not
  // held up.
  ~Exchange();

  explicit operator bool() const { return state_ != nullptr; }
  // Requires an exchange that is not answered yet, as all below do.
  HttpRequest& request();
  // It begins when the request has been read, and learns when the client closes the connection. Never null.
  const std::shared_ptr<os::RequestTrace>& trace() const;
  // Who sent the request. Empty until the handler sets it.
  std::string& user();
  // Which of the server's io threads runs it, from 0. The side threads are numbered behind the others.
  size_t worker() const;
  // The server's memory budget, for memory that other threads hold on behalf of the request.
  const std::shared_ptr<MemoryBudget>& budget() const;
  // Takes more of the server's memory budget (a body that was unpacked); false where it has no room, unless
  // the others hold little. What is not given back before goes back with the answer.
  bool charge(uint64_t bytes);
  // For what cannot be refused any more: later requests are refused instead.
  void charge_always(uint64_t bytes);
  // Requires that so much was charged, for its body or by charge().
  void give_back(uint64_t bytes);
  uint64_t charged_bytes() const;
  // Any thread. Leaves this empty.
  void respond(HttpResponse response);
  // An answer that goes on: its head once, then parts as they come, each sent at once. It ends with the exchange, and its
  // connection with it. Returns how many bytes the client has yet to take: who sends more should wait while there are many.
  // Nothing: the client is gone. The exchange's io thread only, as in a step of resume().
  std::optional<size_t> begin(const HttpResponse& head);
  std::optional<size_t> send(std::string_view part);
  // Any thread: `step` runs on the exchange's io thread, which is where answers are best written. Leaves this
  // empty. Where the server has stopped meanwhile, `step` is dropped unrun.
  void resume(UniqueFunction<void(Exchange)> step);
  // Moves the exchange to the side thread of its io thread, and runs `step` there. That thread has no connections, so long work
  // there delays only other long work. It is the exchange's io thread from then on, except for begin() and send(). Requires the
  // exchange's io thread, and !is_aside(). Leaves this empty.
  void move_aside(UniqueFunction<void(Exchange)> step);
  bool is_aside() const;

 private:
  std::unique_ptr<ExchangeState> state_;
};

}  // namespace stator::net
