// When a shard of a stream ends.
#include "actors/upkeep/shard_roller.h"

#include <algorithm>

#include "actors/runtime/clock.h"

namespace stator::actors {

void ShardRoller::observe() {
  // A pause is a minute, unless the retention is very short.
  const uint64_t pause_micros = std::clamp<uint64_t>(run_micros() / 2, 1'000'000, 60'000'000);
  const uint64_t newest = machine().newest_change().micros;
  if (newest > newest_micros_ + pause_micros) run_began_micros_ = newest;
  newest_micros_ = newest;
}

UpkeepTime ShardRoller::due(UpkeepTime now) const {
  const model::StreamShard* shard = machine().shards().open();
  if (shard == nullptr || partition_.applied == tried_at_) return kNeverDue;
  if (newest_micros_ < std::max(run_began_micros_, shard->number * 1000) + run_micros()) return kNeverDue;
  return services_.trusts_clock() && !services_.keeps_stream_records() ? kDueNow : now + kUpkeepInterval;
}

void ShardRoller::roll(StepDone done) {
  tried_at_ = partition_.applied;
  const uint64_t now = wall_clock_micros();
  const model::Stamp horizon{now - std::min(now, services_.stream_retention_micros)};
  write_change(cluster::ShardRoll{machine().shards().forgettable_before(horizon)}, std::move(done));
}

}  // namespace stator::actors
