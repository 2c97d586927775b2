// Who runs a job, and when a lease expires.
#include "actors/runtime/job_leases.h"

#include <utility>

namespace stator::actors {

bool JobLeases::should_run(const std::string& job, Position position) {
  const bool held_here = position.can_keep && own_.size() < kLeasesMax;
  if (held_here) own_.insert(job);
  // After an outage two nodes may hold a lease. Only the leader goes on then, so that they do not keep undoing each other's work.
  return peers_.is_leased(job) ? held_here && position.leads : held_here || position.leads;
}

std::optional<JobLeases::Names> JobLeases::end_round() {
  peers_.age_leases(kValidRounds);
  const bool had_leases = std::exchange(had_leases_, !own_.empty());
  if (!had_leases && own_.empty()) return std::nullopt;
  return std::exchange(own_, {});
}

}  // namespace stator::actors
