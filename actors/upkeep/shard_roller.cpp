// When a shard of a stream ends.
#include "actors/upkeep/shard_roller.h"

#include <algorithm>

#include "actors/runtime/clock.h"
#include "cluster/items/item_machine.h"

namespace stator::actors {

void ShardRoller::observe(const cluster::Replica& replica) {
  const auto& machine = static_cast<const cluster::ItemMachine&>(replica.machine());
  const model::StreamShard* shard = machine.shards().open();
  const uint64_t lifetime = partition_->services.stream_retention_micros / kShardsOfRetention;
  due_ = shard && machine.newest_change().micros >= shard->number * 1000 + lifetime;
}

bool ShardRoller::is_due() const { return due_ && partition_->services.trusts_clock(); }

void ShardRoller::roll(StepDone done) {
  due_ = false;  // until the next look at the replica
  const uint64_t now = wall_clock_micros();
  partition_->write_change(cluster::ShardRoll{model::Stamp{now - std::min(now, partition_->services.stream_retention_micros)}},
                           std::move(done));
}

}  // namespace stator::actors
