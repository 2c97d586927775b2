// Parks calls, and retries or fails them.
#include "actors/router/waiting_calls.h"

#include <algorithm>
#include <iterator>

#include "actors/runtime/exceptions.h"
#include "model/backoff.h"

namespace stator::actors {
namespace {

// A leader is elected in some hundred milliseconds, and says so: the pause is for what nobody reports.
constexpr model::Backoff<> kLeaderBackoff(std::chrono::milliseconds(5), std::chrono::milliseconds(100));

// `unanswered`: a leader was asked and did not answer, so it may merely be slow.
api::Failure nobody_leads(const PartitionCall& call, bool unanswered) {
  if (call.partition == model::PartitionId{})
    return api::internal_error("The cluster's metadata has no leader; the request timed out");
  // A forwarded search that is merely slow ends here too.
  if (call.is_search()) return api::service_unavailable("No leader finished the vector search in time; retry later", 100);
  if (unanswered) return api::internal_error("The leader of the item's partition did not answer; the request timed out");
  return api::internal_error("The item's partition has no leader; the request timed out");
}

}  // namespace

std::chrono::milliseconds call_retry_delay(uint32_t failures) { return kLeaderBackoff.after(failures); }

void WaitingCalls::park(CallAttemptPtr parked, Clock::time_point now) {
  CallAttempt& attempt = *parked;
  attempt.trace_place(now);
  if (now >= attempt.call->deadline) return attempt.done(nobody_leads(*attempt.call, attempt.doubtful));
  if ((parked_bytes_ += attempt.call->bytes()) > kRouterParkedBytesMax) {
    parked_bytes_ -= attempt.call->bytes();
    if (attempt.doubtful && attempt.call->writes())
      return attempt.done(api::internal_error("Too many requests wait for a leader; the outcome of this one is unknown"));
    return attempt.done(api::service_unavailable("Too many requests wait for a leader", 100));
  }
  if (attempt.call->trace) attempt.call->trace->enter(model::RequestPhase::kForwarding, now);
  attempt.again = now + call_retry_delay(attempt.failures);
  parked_.push_back(std::move(parked));
}

void WaitingCalls::retry_for(const std::vector<model::PartitionId>& partitions, Clock::time_point now, const Retry& retry) {
  retry_if(
      [&](const CallAttempt& attempt) {
        return std::find(partitions.begin(), partitions.end(), attempt.call->partition) != partitions.end();
      },
      now, retry);
}

void WaitingCalls::retry_due(Clock::time_point now, const Retry& retry) {
  retry_if([&](const CallAttempt& attempt) { return now >= attempt.again || now >= attempt.call->deadline; }, now, retry);
  const auto over = std::ranges::partition(pauses_, [&](const RequestStep& step) { return now < step.not_before; });
  for (RequestStep& step : over) RoutedRequest::run(step);
  pauses_.erase(over.begin(), over.end());
}

// Those that are due are asked again: they come back where there is still nobody to ask.
void WaitingCalls::retry_if(const std::function<bool(const CallAttempt&)>& due, Clock::time_point now, const Retry& retry) {
  auto end = std::stable_partition(parked_.begin(), parked_.end(), [&](const CallAttemptPtr& attempt) { return !due(*attempt); });
  std::vector<CallAttemptPtr> asked(std::make_move_iterator(end), std::make_move_iterator(parked_.end()));
  parked_.erase(end, parked_.end());
  for (const CallAttemptPtr& attempt : asked) parked_bytes_ -= attempt->call->bytes();
  for (const CallAttemptPtr& attempt : asked) {
    if (now >= attempt->call->deadline) {
      attempt->done(nobody_leads(*attempt->call, attempt->doubtful));
    } else {
      run_request_step(attempt->call->trace != nullptr, [&] { retry(attempt); });
    }
  }
}

}  // namespace stator::actors
