// ShardRoller ends a shard of the table's stream after a long run of writes, and begins the next one. A pause starts the run
// again, so a reader that lists the shards of a quiet table can stay with the open ones for a whole run. An idle shard stays
// open, so that whoever was away can tell from a checkpoint whether something was missed (docs/reference/streams.md).
#pragma once

#include <cstdint>

#include "actors/upkeep/upkeep_task.h"

namespace stator::actors {

// A run lasts this part of the retention: four hours of a day.
inline constexpr uint64_t kShardsOfRetention = 6;

class ShardRoller : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  // Call it after entries were applied.
  void observe();
  UpkeepTime due(UpkeepTime now) const;
  void roll(StepDone done);

 private:
  uint64_t run_micros() const { return services_.stream_retention_micros / kShardsOfRetention; }

  // Timestamps of records. A new leader starts a new run.
  uint64_t run_began_micros_ = 0;
  uint64_t newest_micros_ = 0;
  raft::Index tried_at_ = 0;  // the applied index at the last attempt; one that failed is repeated after the next entry
};

}  // namespace stator::actors
