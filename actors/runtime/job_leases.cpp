// Who runs a job, and when a lease expires.
#include "actors/runtime/job_leases.h"

#include <algorithm>
#include <utility>

namespace stator::actors {

bool JobLeases::should_run(const std::string& job, Position position) {
  const os::MutexLock lock(mutex_);
  const bool held_here = position.can_keep && own_.size() < kLeasesMax;
  if (held_here) own_.insert(job);
  const bool held_elsewhere = std::ranges::any_of(peers_, [&job](const auto& peer) { return peer.second.jobs.contains(job); });
  // After an outage two nodes may hold a lease. Only the leader goes on then, so that they do not keep undoing each other's work.
  return held_elsewhere ? held_here && position.leads : held_here || position.leads;
}

std::optional<JobLeases::Names> JobLeases::end_round() {
  const os::MutexLock lock(mutex_);
  for (auto& peer : peers_) ++peer.second.age;
  std::erase_if(peers_, [](const auto& peer) { return peer.second.age >= kValidRounds; });
  const bool had_leases = std::exchange(had_leases_, !own_.empty());
  if (!had_leases && own_.empty()) return std::nullopt;
  return std::exchange(own_, {});
}

void JobLeases::receive(model::NodeId peer, Names jobs) {
  const os::MutexLock lock(mutex_);
  peers_[peer] = {std::move(jobs)};
}

}  // namespace stator::actors
