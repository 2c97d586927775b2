// Leadership: what the leader of a partition says of it. Nodes report it to each other (request_wire.h), keep the newest of each
// partition (leaders.h), and group 0's leader goes by it (rebalance.h). Plain values; pure.
#pragma once

#include <cstdint>
#include <string>

#include "model/ids.h"
#include "model/index_counts.h"
#include "raft/entry.h"

namespace stator::cluster {

struct Leadership {
  model::PartitionId partition;
  raft::Term term = 0;
  bool serving = false;
  model::PartitionTotals totals;
  raft::Membership members;   // committed
  bool whole = false;         // they are as desired, and none lags far behind
  uint32_t range_epoch = 0;   // as applied
  std::string split_at = {};  // it should be split here: it is large; empty: no
  std::string lanes = {};     // of a global table: an encoded PartitionReport (cluster/regions/reports.h)
  uint64_t copied_bytes = 0;  // sent to members that are behind, since the group was last whole
};

}  // namespace stator::cluster
