// The groups' rows, compared with the shards.
#include "consumers/group_health.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <set>

#include "api/json.h"
#include "api/json_fields.h"
#include "api/operations/streams/get_records.h"
#include "client/table_description.h"
#include "consumers/group_streams.h"
#include "consumers/group_table.h"
#include "consumers/kinesis_group.h"
#include "consumers/shard_waits.h"
#include "consumers/snapshot_position.h"
#include "os/wall_clock.h"

namespace stator::consumers {
namespace {

using api::json::number_field;
using api::json::text_field;

constexpr int kPagesMax = 50;  // of 2,000 records each, for one shard

// A shard that is gone has nothing left to read. After any other error the lag is unknown, not zero.
void note_unreadable(const ServiceError& error, GroupHealth& health) {
  if (error.type != "ResourceNotFoundException" && error.type != "TrimmedDataAccessException") health.unreadable = error.message;
}

std::string iterator_at(ClusterApi& client, const ListedShard& shard, const std::string& place, double start,
                        GroupHealth& health) {
  const auto ask = [&](bool behind_place) {
    std::string body;
    api::json::Writer out(body);
    out.begin_object().key("StreamArn").string(shard.stream).key("ShardId").string(shard.id).key("ShardIteratorType");
    if (behind_place && !place.empty()) {
      out.string("AFTER_SEQUENCE_NUMBER").key("SequenceNumber").string(place);
    } else if (behind_place && start > 0) {
      out.string("AT_TIMESTAMP").key("Timestamp").raw(std::to_string(start));
    } else {
      out.string("TRIM_HORIZON");
    }
    out.end_object();
    return client.call("GetShardIterator", body);
  };
  auto answer = ask(true);
  if (!answer.ok() && answer.error().type == "TrimmedDataAccessException") answer = ask(false);
  // The start is in the future, as after the clock was set back. If that is not the cause, the next question is refused too.
  if (!answer.ok() && place.empty() && answer.error().type == "ValidationException" && ask(false).ok()) return {};
  if (!answer.ok()) {
    note_unreadable(answer.error(), health);
    return {};
  }
  api::json::Parser parser;
  const auto body = parser.parse(*answer);
  return body.ok() ? text_field(*body, "ShardIterator").value_or("") : std::string();
}

// Adds what the group has before it in a shard.
void count_shard(ClusterApi& client, const ListedShard& shard, const std::string& place, double start, GroupHealth& health) {
  std::string iterator = iterator_at(client, shard, place, start, health);
  for (int page = 0; page < kPagesMax && !iterator.empty(); ++page) {
    std::string body;
    api::json::Writer(body)
        .begin_object()
        .key("ShardIterator")
        .string(iterator)
        .key(api::kCountsMember)
        .boolean(true)
        .end_object();
    const auto answer = client.call("GetRecords", body);
    if (!answer.ok()) return note_unreadable(answer.error(), health);
    api::json::Parser parser;
    const auto counted = parser.parse(*answer);
    if (!counted.ok()) return;
    health.behind += number_field(*counted, "Count").value_or(0);
    const uint64_t oldest = number_field(*counted, "OldestMicroseconds").value_or(0);
    if (oldest != 0)
      health.lag_seconds = std::max(health.lag_seconds, os::system_clock_seconds() - static_cast<double>(oldest) / 1e6);
    iterator = text_field(*counted, "NextShardIterator").value_or("");
  }
  health.more |= !iterator.empty();
}

void compare(ClusterApi& client, const GroupRecord& group, const std::vector<ListedShard>& shards, GroupHealth& health,
             std::vector<ShardHealth>* each) {
  std::map<std::string, ShardLease> leases;
  for (const ShardLease& lease : group.rows.leases) leases[lease.shard] = lease;
  for (const ListedShard& shard : shards) {
    const ShardLease& lease = leases[shard.id];
    const uint64_t before = health.behind;
    if (!lease.over()) count_shard(client, shard, lease.place, group.start.time, health);
    if (each == nullptr) continue;
    const bool held = group.rows.has_member(lease.owner);
    const char* state = lease.epoch == 0 ? "unread" : held ? "held" : lease.busy_seconds != 0 ? "waiting" : "free";
    each->push_back(lease.over() ? ShardHealth{shard.id, "finished", {}, {}, 0}
                                 : ShardHealth{shard.id, state, held ? lease.owner : "", lease.place, health.behind - before});
    each->back().waits_for = shard_wait(group.rows, shard, shards);
  }
}

// The remaining items count as records that are behind, so whoever waits for the group to catch up waits for them too.
void measure_snapshot(const GroupRecord& group, uint64_t table_items, GroupHealth& health) {
  const ShardLease* lease = group.rows.snapshot();
  const uint64_t delivered = lease == nullptr ? 0 : SnapshotPosition::parse(lease->iterator).items;
  health.snapshot = {delivered, table_items, !group.rows.awaits_snapshot()};
  if (health.snapshot->finished) return;
  health.behind += std::max(table_items, delivered + 1) - delivered;
  health.lag_seconds = std::max(health.lag_seconds, os::system_clock_seconds() - group.start.time);
}

// A Kinesis destination may read streams that no client sees: its leases name them.
std::vector<ListedShard> leased_streams(ClusterApi& client, const GroupRecord& group, GroupHealth& health) {
  std::set<std::string> streams;
  for (const ShardLease& lease : group.rows.leases) streams.insert(lease.stream);
  std::vector<ListedShard> all;
  for (const std::string& stream : streams) {
    const auto shards = list_shards_of(client, stream);
    if (shards.ok()) all.insert(all.end(), shards->begin(), shards->end());
    if (!shards.ok()) note_unreadable(shards.error(), health);
  }
  return all;
}

}  // namespace

GroupHealth measure_group(ClusterApi& client, const GroupRecord& group, std::vector<ShardHealth>* shards) {
  GroupHealth health;
  const size_t slash = group.name.find('/');
  health.table = group.name.substr(0, slash);
  health.group = group.name.substr(slash + 1);
  health.members = group.rows.members.size();
  health.failures = group.counts.failures;
  health.given_up = group.counts.given_up;
  health.gaps = group.counts.gaps;
  health.problem = group.problem;
  health.problem_at = group.problem_at;
  for (const auto* leases : {&group.rows.leases, &group.rows.outdated_leases}) {
    for (const ShardLease& lease : *leases)
      health.timeout_seconds = std::max(health.timeout_seconds, static_cast<double>(lease.busy_seconds));
  }
  // Healthy members finish their current events before they take up a rewind.
  if (os::system_clock_seconds() - group.rewound_at > health.timeout_seconds) health.waits_for = group_wait(group.rows);
  if (is_kinesis_group(health.group)) {
    compare(client, group, leased_streams(client, group, health), health, shards);
    return health;
  }
  const client::DescribedTable table = client::describe_table(client, health.table);
  health.misses_writes = table.ok() && !table->stream_enabled && table->status != "CREATING" && table->status != "DELETING";
  if (group.rows.from_snapshot) measure_snapshot(group, table.ok() ? table->item_count : 0, health);
  const auto latest = latest_stream(table, health.table);
  std::string first = group.start.stream;
  if (first.empty() && group.rewound_at != 0) {
    const auto start = rewound_start(client, health.table, group);
    if (start.ok()) first = start->stream;
    if (!start.ok()) health.unreadable = start.error().message;
  }
  // Members of earlier versions store no first stream, and read the latest.
  if (first.empty() && latest.ok()) first = stream_label(*latest);
  const auto listed = list_group_shards(client, health.table, first, group.rows);
  if (listed.ok()) compare(client, group, listed->shards, health, shards);
  if (listed.ok() && !health.unreadable.empty()) return health;  // a missing table must not hide an unreadable stream
  if (!latest.ok() || !listed.ok()) health.unreadable = (latest.ok() ? listed.error() : latest.error()).message;
  health.no_stream = !latest.ok() && (latest.error().type == "NoStream" || latest.error().type == "ResourceNotFoundException");
  return health;
}

model::Result<std::vector<GroupHealth>, ServiceError> read_groups(ClusterApi& client, const std::string& table) {
  auto groups = list_groups(client, table);
  if (!groups.ok()) return model::Failure(std::move(groups.error()));
  std::vector<GroupHealth> all;
  for (const GroupRecord& group : *groups) all.push_back(measure_group(client, group));
  return all;
}

}  // namespace stator::consumers
