// LimitUse is what a node tells its peers about one throughput limit of a throttled table (cluster/capacity/shared_bucket.h).
// Plain values; pure.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <vector>

#include "cluster/wire/capacity_use.h"

namespace stator::cluster {

struct LimitId {
  CapacityOwner owner;
  bool writes = false;
  auto operator<=>(const LimitId&) const = default;
};

// The rate and the level are in the units of TokenBucket.
struct LimitUse {
  LimitId id;
  uint64_t rate = 0;
  uint64_t half_units = 0;  // the total that the sender has admitted, so the next report makes up for a lost one
  uint64_t age_micros = 0;  // for how long the sender has counted at this rate
  int64_t level = 0;        // what the whole table has left, as far as the sender knows
  bool operator==(const LimitUse&) const = default;
};

// The latest message of one peer.
struct LimitReport {
  uint64_t received_micros = 0;
  std::vector<LimitUse> uses = {};  // ascending by id

  const LimitUse* find(LimitId id) const {
    const auto found = std::ranges::lower_bound(uses, id, {}, &LimitUse::id);
    return found != uses.end() && found->id == id ? &*found : nullptr;
  }
};

}  // namespace stator::cluster
