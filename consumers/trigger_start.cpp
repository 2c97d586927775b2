// A shard iterator holds the time of the leader that made it.
#include "consumers/trigger_start.h"

#include <algorithm>
#include <chrono>

#include "api/operations/shared/stream_request.h"
#include "consumers/group_streams.h"
#include "consumers/stream_lookahead.h"
#include "consumers/trigger_rules.h"
#include "model/outside_text.h"
#include "os/retry.h"

namespace stator::consumers {
namespace {

model::Result<model::Stamp, std::string> clock_of_shard(ClusterApi& client, const ListedShard& shard) {
  const auto end = lease_at_end(client, shard);
  if (!end) return model::Failure(end.error().message);
  return api::decode_iterator(end->iterator).value_or(api::ShardIterator()).made;
}

model::Result<void, std::string> await_shard_clocks(ClusterApi& client, const api::Trigger& trigger,
                                                    const std::stop_token& stop) {
  if (trigger.start_ms == 0 || trigger.from_snapshot) return {};
  const model::Stamp start{std::min(trigger.created_micros, static_cast<uint64_t>(trigger.start_ms + 1) * 1'000)};
  const auto stream = latest_stream(client, trigger.table);
  if (!stream) return model::Failure(stream.error().message);
  const auto shards = list_shards_of(client, *stream);
  if (!shards) return model::Failure(shards.error().message);
  os::Retry retry({std::chrono::milliseconds(5), std::chrono::milliseconds(200)}, stop, std::chrono::seconds(10));
  for (const ListedShard& shard : *shards) {
    if (shard.ended != 0) continue;
    auto clock = clock_of_shard(client, shard);
    while (clock && *clock < start && retry.wait()) clock = clock_of_shard(client, shard);
    if (!clock) return model::Failure(clock.error());
    if (*clock < start) return model::Failure(std::string("a node's clock is behind; see `stator cluster status`"));
  }
  return {};
}

}  // namespace

std::optional<std::string> await_trigger_start(ClusterApi& client, const std::string& created, const std::stop_token& stop) {
  const auto trigger = read_stored_trigger(created);
  if (!trigger) return "the response cannot be read: " + model::unmarked(trigger.error());
  const auto passed = await_shard_clocks(client, *trigger, stop);
  if (passed) return std::nullopt;
  return "not all partitions have confirmed that the trigger " + trigger->name + " receives their next writes: " + passed.error();
}

std::optional<std::string> ignored_limit_error(const api::Trigger& asked, const std::string& stored) {
  const auto trigger = read_stored_trigger(stored);
  if (asked.max_concurrency == 0 || !trigger || trigger->max_concurrency != 0) return std::nullopt;
  return "the trigger has no limit on concurrent calls, because the server is older than 0.2.0: upgrade it, and set the limit "
         "again";
}

}  // namespace stator::consumers
