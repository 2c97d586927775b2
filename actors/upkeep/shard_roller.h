// ShardRoller: ends a shard of the table's stream when it gets a record and is old enough, and begins the next one. An idle shard
// stays open: once it had expired, a consumer that was away could not tell whether it has missed anything (docs/streams.md).
// A job of PartitionUpkeep. Thread-safe; no other lock is taken under its own.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "actors/upkeep/led_partition.h"

namespace stator::actors {

// A shard ends after this part of the time for which it can be read: four hours of a day.
inline constexpr uint64_t kShardsOfRetention = 6;

class ShardRoller {
 public:
  explicit ShardRoller(std::shared_ptr<const LedPartition> partition) : partition_(std::move(partition)) {}

  void observe(const cluster::Replica& replica);
  bool is_due() const;
  // A step.
  void roll(StepDone done);

 private:
  const std::shared_ptr<const LedPartition> partition_;
  std::atomic<bool> due_{false};
};

}  // namespace stator::actors
