// How the consumer groups of a cluster do: how far each is behind its table, and what went wrong. Blocking.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "consumers/client_names.h"
#include "consumers/group_table.h"

namespace stator::consumers {

struct SnapshotHealth {
  uint64_t delivered = 0;    // items
  uint64_t table_items = 0;  // as DescribeTable estimates them
  bool finished = false;
};

struct GroupHealth {
  std::string table;
  std::string group;   // as its rows name it
  size_t members = 0;  // that live, or died in the last seconds
  // Records that it has yet to finish.
  uint64_t behind = 0;
  bool more = false;           // there are more than was counted
  double lag_seconds = 0;      // age of the oldest of them
  uint64_t failures = 0;       // events that were not taken
  uint64_t given_up = 0;       // records
  uint64_t gaps = 0;           // runs of records that were trimmed unread
  std::string problem;         // the last one; empty: none
  uint64_t problem_at = 0;     // in seconds since 1970
  std::string unreadable;      // why it cannot be said how far behind it is; empty: it can
  bool no_stream = false;      // the reason is that its table is gone or has no stream
  bool misses_writes = false;  // its table takes writes, and has no stream that is on
  std::string waits_for;       // see group_wait()
  // How long an attempt to deliver may take. The rows say so only during one, so the caller should set it if it can.
  double timeout_seconds = 60;
  bool paused = false;                                    // a trigger, by PauseTrigger; the rows do not say so either
  std::optional<SnapshotHealth> snapshot = std::nullopt;  // nothing: it did not begin with one
};

// Those of a table, or all where that is empty, in order of name. Nothing is written.
model::Result<std::vector<GroupHealth>, ServiceError> read_groups(ClusterApi& client, const std::string& table);

struct ShardHealth {
  std::string id;
  std::string state;  // "unread", "free", "waiting", "held" or "finished"
  std::string owner;
  std::string position;  // the SequenceNumber of the last record that is finished; may be empty
  uint64_t behind = 0;
  std::string waits_for = {};  // see shard_wait()
};

// One group. `shards`, if given, gets the shards of its streams.
GroupHealth measure_group(ClusterApi& client, const GroupRecord& group, std::vector<ShardHealth>* shards = nullptr);

}  // namespace stator::consumers
