// DiskUsage: what a node reports about the disk of its data folder. Plain values; pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

namespace stator::cluster {

struct DiskUsage {
  uint64_t size_bytes = 0;  // 0 if it is not known
  uint64_t free_bytes = 0;
  uint64_t reserved_bytes = 0;  // copies of replicas must leave this much free, for compactions and for clients' writes
  // The estimated size of the replicas that the node held when it measured the rest. Empty while it is still opening them.
  std::optional<uint64_t> replica_bytes = std::nullopt;
  // The part of `reserved_bytes` that a copy cannot even borrow: the space for compactions, and the node's CopyMargin.
  uint64_t withheld_bytes = 0;

  uint64_t borrowable_bytes() const { return reserved_bytes - std::min(reserved_bytes, withheld_bytes); }
  bool takes_copies() const { return free_bytes > reserved_bytes; }
  bool operator==(const DiskUsage&) const = default;
};

}  // namespace stator::cluster
