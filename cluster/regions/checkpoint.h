// Checkpoint: what a partition of a global table keeps in its row of kind kCheckpoint: its floor, and where a new leader
// continues the lanes (docs/internals/regions.md). Values and their bytes; pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/ids.h"
#include "model/row_kind.h"
#include "raft/entry.h"

namespace stator::cluster {

// Every write with a stamp up to `stamp` has arrived in all members whose numbers are below `covered`.
struct Floor {
  model::Stamp stamp;
  uint16_t covered = 0;
  // This partition has every write up to here. No floor passes it in any member, so a floor that has shows that the partition
  // has lost a part of its log. 0: it has had no horizon yet.
  model::Stamp complete = {};

  void raise(const Floor& other) {
    stamp = std::max(stamp, other.stamp);
    covered = std::max(covered, other.covered);
    complete = std::max(complete, other.complete);
  }
  bool operator==(const Floor&) const = default;
};

// How far one other member has acknowledged this partition's writes.
struct LanePlace {
  uint16_t member = 0;
  raft::Index next = 0;             // the first log entry that it may lack; 0: the lane has not started
  std::optional<std::string> scan;  // during a resync: the first key that is still to be sent
  // The rest is only shown to operators.
  model::Stamp behind_since;  // the time of the oldest change that it lacks; 0: it lacks none
  uint64_t pending = 0;       // writes, and items of a resync, that are still to be sent; approximate
  uint64_t conflicts = 0;
  bool operator==(const LanePlace&) const = default;
};

struct Checkpoint {
  uint64_t epoch = 0;  // the lanes' places count in this epoch only
  Floor floor;
  std::vector<LanePlace> lanes;
  model::Stamp floor_elsewhere = {};  // as in Standing; in this epoch only
  // Whatever the partition writes once this is applied has a higher stamp. 0: there is no promise, and no stamp is below its
  // entry's.
  model::Stamp promise = {};
  bool received = false;  // it has every write of the other members up to the promise; in this epoch only
  bool operator==(const Checkpoint&) const = default;
};

model::RowWrite checkpoint_row(const Checkpoint& checkpoint);
// Nothing if the value is damaged.
std::optional<Checkpoint> decode_checkpoint(std::string_view value);

}  // namespace stator::cluster
