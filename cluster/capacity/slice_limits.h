// SliceLimits: throttles the hot keys of one table and its indexes. Each narrow slice of the key space has the throughput of one
// of DynamoDB's partitions, so a table reaches any throughput without splitting for it. Pure; one thread at a time.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "api/throttling.h"
#include "cluster/capacity/token_bucket.h"
#include "model/ids.h"

namespace stator::cluster {

// The keys of one partition whose hashes begin with the same 16 bits. Each part of a split item collection is in its own slice.
struct KeySlice {
  model::PartitionId partition;
  uint16_t hash_prefix = 0;
  // Writes to a global index are charged by its table's leader, so their slices have the index's number and no partition.
  uint16_t index = 0;
  auto operator<=>(const KeySlice&) const = default;
};

// `key` begins with the hash of a partition key (model/key.h).
KeySlice slice_of_key(model::PartitionId partition, std::string_view key);

class SliceLimits {
 public:
  // A strict slice has a burst capacity of one second instead of kBurstSeconds.
  explicit SliceLimits(bool strict = false) : strict_(strict) {}
  bool is_strict() const { return strict_; }

  bool admits(KeySlice slice, api::ThrottledAccess access, uint64_t now_micros);
  void take(KeySlice slice, api::ThrottledAccess access, uint64_t half_units, uint64_t now_micros);
  // Whether the slice has exceeded its limit for a while, and lives on its burst capacity.
  bool is_hot(KeySlice slice, api::ThrottledAccess access, uint64_t now_micros) const;

  // Whether all buckets are full.
  bool is_idle(uint64_t now_micros) const;
  size_t bucket_count() const { return buckets_.size(); }

 private:
  bool strict_;
  // A missing bucket is full. One unit is refilled within a millisecond, so few are needed however many slices are in use.
  std::map<std::pair<KeySlice, api::ThrottledAccess>, TokenBucket> buckets_;
  size_t prune_at_ = 0;  // the number of buckets at which the full ones are dropped
};

}  // namespace stator::cluster
