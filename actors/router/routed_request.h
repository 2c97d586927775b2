// RoutedRequest: a request that has several steps. One router actor owns it and runs all of them, so it needs no lock. Results
// reach it from other threads through then(). Private to the router.
#pragma once

#include <chrono>
#include <memory>
#include <utility>
#include <variant>

#include "actors/runtime/continuations.h"
#include "actors/runtime/mailbox.h"
#include "net/gateway/dispatcher.h"

namespace stator::actors {

class RequestBatch;
class RoutedRequest;
struct CallAttempt;

struct RequestStep {
  std::shared_ptr<RoutedRequest> request;
  Continuation run;
  std::chrono::steady_clock::time_point not_before = {};
};

// A call in a router's mailbox is to be parked.
using RouterInput = std::variant<RequestStep, std::shared_ptr<CallAttempt>>;
using RouterMailbox = Mailbox<RouterInput>;

class RoutedRequest : public std::enable_shared_from_this<RoutedRequest> {
 public:
  enum class Kind : bool { kRead, kClientWrite };

  RoutedRequest(std::shared_ptr<RouterMailbox> router, bool has_client, Kind kind)
      : router_(std::move(router)), has_client_(has_client), kind_(kind) {}
  // Fails the request if it has not finished. That happens when its router has stopped, or its last callback was dropped.
  virtual ~RoutedRequest();
  RoutedRequest(const RoutedRequest&) = delete;
  RoutedRequest& operator=(const RoutedRequest&) = delete;

  // For the router. If the step throws, the request fails, and its later steps are dropped.
  static void run(RequestStep& step);

  // Before the first step.
  void accept(net::Done done) { done_ = std::move(done); }
  // The router runs `step`. `batch` is the calling thread's, or null.
  void start(Continuation step, RequestBatch* batch = nullptr);
  // The same, once that time has come.
  void start_at(std::chrono::steady_clock::time_point time, Continuation step);
  // Returns a callback that any thread may call once. The router then calls `step` with its arguments.
  template <class Step>
  auto then(Step step) {
    return [self = shared_from_this(), step = std::move(step)](auto... arguments) mutable -> void {
      self->start([step = std::move(step), ... arguments = std::move(arguments)]() mutable { step(std::move(arguments)...); });
    };
  }

  // Only a step may call these, or the callback of the request's only call. Steps go on after the response.
  void finish(api::Result<api::Answer> result);
  net::Done take_done() { return std::exchange(done_, {}); }
  bool is_finished() const { return !done_; }

  // Whether the router is running one of its steps.
  bool is_in_step() const { return in_step_; }
  const std::shared_ptr<RouterMailbox>& router() const { return router_; }

 private:
  void abandon(const api::Failure& why);

  const std::shared_ptr<RouterMailbox> router_;
  const bool has_client_;
  const Kind kind_;
  net::Done done_;
  bool in_step_ = false;
  bool has_thrown_ = false;
};

}  // namespace stator::actors
