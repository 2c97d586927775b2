// How the steps of a request reach its router, and how it ends if they cannot go on.
#include "actors/router/routed_request.h"

#include "actors/replica/request_batch.h"
#include "actors/runtime/exceptions.h"
#include "api/write_outcome.h"
#include "model/assert.h"

namespace stator::actors {

RoutedRequest::~RoutedRequest() {
  if (is_finished()) return;
  abandon(router_->is_closed() ? api::service_unavailable("The node is stopping", 50) : api::internal_error(kUnexpectedFailure));
}

void RoutedRequest::run(RequestStep& step) {
  RoutedRequest& request = *step.request;
  if (request.has_thrown_) return;
  STATOR_ASSERT(!request.in_step_, "the steps of a request follow one another");
  request.in_step_ = true;
  request.has_thrown_ = !run_request_step(request.has_client_, step.run);
  request.in_step_ = false;
  if (request.has_thrown_) request.abandon(api::internal_error(kUnexpectedFailure));
}

void RoutedRequest::start(Continuation step, RequestBatch* batch) {
  if (!router_->push_quietly(RequestStep{shared_from_this(), std::move(step)})) return;
  batch != nullptr ? batch->wake(router_) : TurnPass::wake(*router_, {.here = true});
}

void RoutedRequest::start_at(std::chrono::steady_clock::time_point time, Continuation step) {
  router_->push(RequestStep{shared_from_this(), std::move(step), time});
}

void RoutedRequest::finish(api::Result<api::Answer> result) {
  // Other calls may keep this object for a while, but should not keep what the callback holds.
  if (net::Done done = take_done()) done(std::move(result));
}

// The server's own writes are idempotent, and their senders repeat them whatever the outcome.
void RoutedRequest::abandon(const api::Failure& why) {
  run_request_step(has_client_,
                   [&] { finish(kind_ == Kind::kClientWrite ? api::Failure(api::unknown_outcome(why.error)) : why); });
}

}  // namespace stator::actors
