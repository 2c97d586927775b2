// The response to a request that was not carried out because it waited too long, or would have.
#pragma once

#include <algorithm>
#include <chrono>

#include "api/error.h"
#include "os/request_trace.h"

namespace stator::net {

// `backlog`: how long the queue needs for the work that it holds. An earlier retry would only use up the client's attempts.
inline api::Error shed_error(model::ShedReason reason, os::WorkClock::duration backlog) {
  constexpr int64_t kHintMinMs = 100;
  constexpr int64_t kHintMaxMs = 5000;  // SDKs add no more than this
  const char* message = "The node is overloaded and cannot serve the request in time; retry later";
  if (reason == model::ShedReason::kExpired) message = "The request timed out before its turn came; retry later";
  if (reason == model::ShedReason::kAbandoned) message = "The client closed its connection while the request was waiting";
  const int64_t hint = std::clamp<int64_t>(backlog / std::chrono::milliseconds(1), kHintMinMs, kHintMaxMs);
  return api::service_unavailable(message, static_cast<uint32_t>(hint)).error;
}

}  // namespace stator::net
