// ShardRoller: ends a shard of the table's stream when it gets a record and is old enough, and begins the next one. An idle shard
// stays open: once it had expired, a consumer that was away could not tell whether it has missed anything
// (docs/develop/streams.md).
#pragma once

#include <cstdint>

#include "actors/upkeep/upkeep_task.h"

namespace stator::actors {

// A shard ends after this part of the time for which it can be read: four hours of a day.
inline constexpr uint64_t kShardsOfRetention = 6;

class ShardRoller : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  UpkeepTime due(UpkeepTime now) const;
  void roll(StepDone done);

 private:
  raft::Index tried_at_ = 0;  // the applied index at the last attempt; one that failed is repeated after the next entry
};

}  // namespace stator::actors
