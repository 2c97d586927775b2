// When a shard of a stream ends.
#include "actors/upkeep/shard_roller.h"

#include <algorithm>

#include "actors/runtime/clock.h"

namespace stator::actors {

UpkeepTime ShardRoller::due(UpkeepTime now) const {
  const model::StreamShard* shard = machine().shards().open();
  if (shard == nullptr || partition_.applied == tried_at_) return kNeverDue;
  const uint64_t lifetime = services_.stream_retention_micros / kShardsOfRetention;
  if (machine().newest_change().micros < shard->number * 1000 + lifetime) return kNeverDue;
  return services_.trusts_clock() && !services_.keeps_stream_records() ? kDueNow : now + kUpkeepInterval;
}

void ShardRoller::roll(StepDone done) {
  tried_at_ = partition_.applied;
  const uint64_t now = wall_clock_micros();
  write_change(cluster::ShardRoll{model::Stamp{now - std::min(now, services_.stream_retention_micros)}}, std::move(done));
}

}  // namespace stator::actors
