// The repair of damaged table files in a store that has peers. It costs only the replicas that may have lost rows:
//
//   1. The ranges of keys in the bad blocks are recorded, so that reads of them fail (storage/engine/lost_rows.h).
//   2. The cluster replaces each replica that has keys in those ranges. Its successor gets a new space, which no range touches.
//   3. When no such replica is left, the files are released and the process restarts.
//   4. Before LevelDB opens, the files are rewritten without the bad blocks. If still no replica has keys in the ranges, they are
//      forgotten.
//
// Each step follows from the list and the states of the partitions, so a start after a crash goes on with the right one.
#pragma once

#include <vector>

#include "storage/store.h"

namespace stator::storage {

// Whether the replica may have rows in `range`, which is of that stripe. Pure.
bool has_keys_in(const PartitionState& state, const LostRange& range, size_t stripe, size_t stripes);

// The replicas of the store that may have lost rows. Blocks.
Result<std::vector<ReplicaAddress>> replicas_with_lost_rows(Store& store);

// Step 3, for the files that LostRows has examined. Blocks.
Result<void> release_damaged_tables(Store& store);

// The end of step 4, for a store that has just been opened. Tells the observer of the ranges that remain.
Result<void> finish_table_repair(Store& store);

}  // namespace stator::storage
