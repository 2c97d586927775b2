// DispatchedCalls: the requests that the gateway has given to the dispatcher. Each gets exactly one response, on its own thread:
// the dispatcher's result, or an error if that is late or never comes. Results are charged to the memory budget while they wait.
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "net/gateway/dispatcher.h"
#include "net/gateway/responder.h"
#include "os/memory_budget.h"

namespace stator::net {

class DispatchedCalls {
 public:
  // All outlive this.
  DispatchedCalls(const GatewayOptions& options, Dispatcher& dispatcher, Responder& responder, GatewayMetrics& metrics);
  ~DispatchedCalls();

  // `filter`, if given, passes the request on to the dispatcher.
  void dispatch(Exchange exchange, const ServedOperation& served, api::RequestPtr request, CallContext&& context,
                std::chrono::steady_clock::time_point start, Dispatcher* filter);
  void set_thread(size_t worker, PostToThread post);
  // Wakes the actors that have received requests from this thread.
  void flush(size_t worker);
  // Fails this thread's calls whose deadline and grace period have passed.
  void expire(size_t worker, std::chrono::steady_clock::time_point now);

 private:
  struct Call;
  class CallList;
  class Completion;
  struct Worker;

  static void charge_answer(Call& call);
  void finish(const std::shared_ptr<Call>& call, Exchange exchange);
  void respond_result(const Call& call, Exchange exchange);

  const std::chrono::milliseconds grace_;
  Dispatcher& dispatcher_;
  Responder& responder_;
  GatewayMetrics& metrics_;
  // Counts the part of the server's budget that unfinished vector searches hold.
  const std::shared_ptr<MemoryBudget> search_memory_ = std::make_shared<MemoryBudget>(UINT64_MAX);
  std::vector<std::unique_ptr<Worker>> workers_;  // each its io thread's
};

}  // namespace stator::net
