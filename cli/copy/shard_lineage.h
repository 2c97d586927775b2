// Which shards of a stream a copy has to read, and in which order. Pure. Times are in seconds since 1970.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "consumers/group_plan.h"

namespace stator::cli {

// DynamoDB keeps records for 24 hours. The last hour allows for shards that are listed late.
inline constexpr uint64_t kAssuredRetentionSeconds = 23 * 3600;

struct ShardProgress {
  std::string parent;
  std::string first;          // its StartingSequenceNumber
  uint64_t needed_since = 0;  // the copy needs no earlier record of it
  bool finished = false;
  std::string last = {};      // the SequenceNumber of the last record that the target has
  std::string iterator = {};  // of the next record
};

struct ShardLineage {
  std::map<std::string, ShardProgress> shards;
  uint64_t listed_at = 0;  // when the last listing without a missing link was requested

  // Starts from a listing made before the scan. Shards with children are finished, because the scan sees all their changes.
  static ShardLineage before_scan(const std::vector<consumers::ListedShard>& listed, uint64_t now);

  // Adds the new shards, and forgets those that no longer matter. Returns a shard that is a missing link, or an empty text: an
  // unknown parent that is not listed, or one that appears after its child.
  std::string update(const std::vector<consumers::ListedShard>& listed, uint64_t now);

  // The unfinished shards whose parents are finished. No two of them have changes of the same item.
  std::vector<std::string> readable() const;
  // The shards that have children, and are therefore closed.
  std::set<std::string> parents() const;
  // Whether a finished shard has no known child, so that nothing is being read for its keys.
  bool awaits_children() const;
};

}  // namespace stator::cli
