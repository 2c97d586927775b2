// WaitingCalls: the calls that wait for a leader or for their next attempt, and the steps that wait for their time. Each router
// actor owns one.
//
// The parked calls of all routers never hold more than kRouterParkedBytesMax, and none is sent again after its deadline.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <vector>

#include "actors/partition/partition_call.h"
#include "actors/router/routed_request.h"
#include "net/gateway/dispatcher.h"

namespace stator::actors {

// Calls that wait for a leader; more are answered with 503 (docs/internals/bounds.md).
inline constexpr size_t kRouterParkedBytesMax = 64 * 1024 * 1024;

// Belongs to one thread at a time: the one that asks, the one that answers, the router actor while it is parked.
struct CallAttempt {
  std::shared_ptr<PartitionCall> call;
  net::Done done;
  uint32_t failures = 0;
  bool doubtful = false;                          // a node that was asked did not answer, and may have carried it out, or may yet
  std::chrono::steady_clock::time_point again{};  // parked: not before this, unless the leader changes
  std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
  model::NodeId asked{};     // last
  uint64_t floor_epoch = 0;  // ReadFloor::epoch() before the call was last sent

  // Tells the request's trace where the call is.
  void trace_place(std::chrono::steady_clock::time_point now) const {
    if (call->trace) call->trace->note_call({call->partition.value, asked.value}, now - began);
  }
};
using CallAttemptPtr = std::shared_ptr<CallAttempt>;

std::chrono::milliseconds call_retry_delay(uint32_t failures);

class WaitingCalls {
 public:
  using Clock = std::chrono::steady_clock;
  // Sends a call again. Neither this nor any other callback may use this object.
  using Retry = std::function<void(const CallAttemptPtr&)>;

  // `parked_bytes` is shared by the routers, and outlives this.
  explicit WaitingCalls(std::atomic<size_t>& parked_bytes) : parked_bytes_(parked_bytes) {}

  // Fails the call if its deadline has passed or there is no room for it.
  void park(CallAttemptPtr parked, Clock::time_point now);
  // Never refused for lack of room: its request holds its memory either way.
  void add(RequestStep step) { pauses_.push_back(std::move(step)); }
  // Retries the calls of these partitions, whether or not they are due.
  void retry_for(const std::vector<model::PartitionId>& partitions, Clock::time_point now, const Retry& retry);
  void retry_due(Clock::time_point now, const Retry& retry);
  size_t size() const { return parked_.size() + pauses_.size(); }

 private:
  void retry_if(const std::function<bool(const CallAttempt&)>& due, Clock::time_point now, const Retry& retry);

  std::vector<CallAttemptPtr> parked_;
  std::atomic<size_t>& parked_bytes_;
  std::vector<RequestStep> pauses_;
};

}  // namespace stator::actors
