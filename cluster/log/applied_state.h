// AppliedState: what a replica knows of its partition as of the last applied entry, beside the rows themselves. The replica keeps
// it, storage::PartitionState stores it, snapshots carry it. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "model/ids.h"
#include "model/index_counts.h"
#include "model/key.h"
#include "raft/entry.h"

namespace stator::cluster {

struct AppliedState {
  raft::Index index = 0;
  raft::Term term = 0;
  model::Stamp stamp;
  uint32_t schema_version = 0;
  raft::Membership membership;
  uint64_t items = 0;
  uint64_t bytes = 0;
  uint64_t checksum = 0;                               // of the entry at `index`; 0: not known
  std::vector<model::IndexCounts> local_indexes = {};  // entries of local indexes; in order of number
  model::KeyRange range = {};                          // of item keys; all of them in group 0
  uint32_t range_epoch = 1;                            // rises with each split
  bool counts_approximate = false;                     // since a split, until they are corrected
  std::vector<raft::EntryId> splits = {};              // the entries of the partition's latest splits, oldest first
  bool operator==(const AppliedState&) const = default;
};

}  // namespace stator::cluster
