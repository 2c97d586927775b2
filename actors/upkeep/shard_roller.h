// ShardRoller ends a shard of the table's stream and begins the next one, a fixed time after the shard's first record or as soon
// as that record is deleted. So an open shard lacks no record, which matters because some readers take a trimmed checkpoint for
// the end of its shard. A shard without records stays open (docs/reference/streams.md).
#pragma once

#include <cstdint>

#include "actors/upkeep/upkeep_task.h"

namespace stator::actors {

// A shard takes records for this part of the retention: four hours of a day.
inline constexpr uint64_t kShardsOfRetention = 6;

// What the change log says about a shard.
struct ShardAge {
  uint64_t number = 0;
  raft::Index first = 0;           // the shard's first entry
  raft::Index seen_through = 0;    // the change log was complete up to this entry
  model::Stamp first_record = {};  // 0: it has none
  bool lacks_records = false;
};

class ShardRoller : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  // Call it after entries were applied.
  void observe();
  UpkeepTime due() const;
  // Looks at the open shard, and ends it if it is old.
  void roll(StepDone done);

 private:
  ShardAge age_;
  model::Stamp newest_change_;
  raft::Index changed_at_ = 0;  // the open shard has no record after this entry
  UpkeepTime next_look_ = kDueNow;
};

}  // namespace stator::actors
