// Hands each forwarded call to exactly one of the events that can end its wait.
#include "actors/router/forwarded_calls.h"

namespace stator::actors {

ForwardedCalls::Ticket ForwardedCalls::add(CallAttemptPtr attempt, model::NodeId leader) {
  const os::MutexLock lock(mutex_);
  const Ticket ticket(attempt->call->partition, ++last_number_);
  calls_.emplace(ticket, Call{std::move(attempt), leader});
  return ticket;
}

CallAttemptPtr ForwardedCalls::take(Ticket ticket) {
  const os::MutexLock lock(mutex_);
  const auto call = calls_.extract(ticket);
  return call ? std::move(call.mapped().attempt) : nullptr;
}

std::optional<PartitionCall> ForwardedCalls::copy_call(Ticket ticket) const {
  const os::MutexLock lock(mutex_);
  const auto found = calls_.find(ticket);
  if (found == calls_.end()) return std::nullopt;
  return *found->second.attempt->call;
}

std::vector<CallAttemptPtr> ForwardedCalls::take_superseded(model::PartitionId partition, model::NodeId leader) {
  std::vector<CallAttemptPtr> taken;
  const os::MutexLock lock(mutex_);
  for (auto next = calls_.lower_bound({partition, 0}); next != calls_.end() && next->first.first == partition;) {
    const auto call = next++;
    if (call->second.leader && call->second.leader != leader) taken.push_back(std::move(calls_.extract(call).mapped().attempt));
  }
  return taken;
}

}  // namespace stator::actors
