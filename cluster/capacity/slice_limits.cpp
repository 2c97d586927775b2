// Keeps a bucket for each slice that has recently used some of its units.
#include "cluster/capacity/slice_limits.h"

#include <algorithm>

#include "cluster/load/partition_limits.h"

namespace stator::cluster {
namespace {

constexpr size_t kSlicesPrunedFrom = 16;
// A slice is hot if its bucket needs longer than this to fill. A few large requests do not get it there.
constexpr uint64_t kHotSliceRefillMicros = 3'000'000;
// A strict slice that is at its limit has an empty bucket, which fills within a second.
constexpr uint64_t kHotStrictSliceRefillMicros = 800'000;
constexpr uint64_t kStrictBurstSeconds = 1;

}  // namespace

KeySlice slice_of_key(model::PartitionId partition, std::string_view key) {
  const auto byte = [key](size_t i) -> unsigned { return i < key.size() ? static_cast<uint8_t>(key[i]) : 0; };
  return {partition, static_cast<uint16_t>((byte(0) << 8U) | byte(1))};
}

bool SliceLimits::admits(KeySlice slice, api::ThrottledAccess access, uint64_t now_micros) {
  const auto bucket = buckets_.find({slice, access});
  return bucket == buckets_.end() || bucket->second.admits(now_micros);
}

void SliceLimits::take(KeySlice slice, api::ThrottledAccess access, uint64_t half_units, uint64_t now_micros) {
  if (buckets_.size() >= prune_at_) {
    std::erase_if(buckets_, [now_micros](const auto& one) { return one.second.full(now_micros); });
    prune_at_ = std::max(kSlicesPrunedFrom, 2 * buckets_.size());
  }
  const uint64_t units = access == api::ThrottledAccess::kRead ? kPartitionReadUnits : kPartitionWriteUnits;
  const TokenBucket full(units * TokenBucket::kRateOfUnit, now_micros, strict_ ? kStrictBurstSeconds : kBurstSeconds);
  buckets_.try_emplace({slice, access}, full).first->second.take(half_units, now_micros);
}

bool SliceLimits::is_hot(KeySlice slice, api::ThrottledAccess access, uint64_t now_micros) const {
  const auto bucket = buckets_.find({slice, access});
  const uint64_t refill_micros = strict_ ? kHotStrictSliceRefillMicros : kHotSliceRefillMicros;
  return bucket != buckets_.end() && !bucket->second.full(now_micros + refill_micros);
}

bool SliceLimits::is_idle(uint64_t now_micros) const {
  return std::ranges::all_of(buckets_, [now_micros](const auto& one) { return one.second.full(now_micros); });
}

}  // namespace stator::cluster
