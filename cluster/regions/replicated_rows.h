// ReplicatedRows: the part of a partition's state machine that exists once its table has been global: the applied checkpoint,
// the versions of local writes, and which entries the lanes need (docs/internals/regions.md). Pure; belongs to one replica.
#pragma once

#include <cstdint>
#include <vector>

#include "api/view.h"
#include "cluster/log/log_entry.h"
#include "cluster/regions/checkpoint.h"
#include "model/replication.h"
#include "model/row_kind.h"

namespace stator::cluster {

class ReplicatedRows {
 public:
  // --- the leader ---

  // The real time, which is behind the entries' stamps after a clock was set back.
  void set_clock(uint64_t now_micros) { clock_ = model::Stamp{now_micros}; }
  model::Stamp clock() const { return clock_; }
  // Of a client's write in an entry with this stamp. `stored`: the item or tombstone that it replaces; may be null.
  model::WriteVersion version_of_write(const model::Replication& replication, const api::StoredItem* stored,
                                       model::Stamp entry) const;
  // Of the deletion of an expired item: the lowest that the partition may still write.
  model::WriteVersion version_of_expiry(const model::Replication& replication, const api::StoredItem* stored) const;
  // Whether every write of another member that has yet to arrive would beat such a deletion.
  bool may_expire(const model::Replication& replication) const {
    return checkpoint_.received && checkpoint_.epoch == replication.epoch;
  }
  // Whether the rows may be logged: a checkpoint of an earlier epoch could raise the floor after it has been reported.
  static bool may_log(const model::Table& table, const std::vector<model::RowWrite>& rows);

  // --- every replica ---

  // A committed checkpoint row, or the stored one. Changes the row if it would lower the floor. False if it is damaged.
  bool apply_checkpoint(model::RowWrite& row);
  // A committed write entry. True if it has writes of this region, so that the change log must keep it.
  bool apply_writes(const model::Replication& replication, const WriteBodyView& write, raft::Index index);
  // Appends what the new half of a split inherits: the floor and the promise. Its log lacks the earlier entries, so its lanes
  // resync.
  void add_rows_of_new_half(std::vector<model::RowWrite>& rows) const;

  const Checkpoint& checkpoint() const { return checkpoint_; }
  model::Stamp floor() const { return checkpoint_.floor.stamp; }
  // Since this replica was opened: the newest entry with a write of this region, and the number of such writes.
  raft::Index newest_write() const { return newest_write_; }
  uint64_t writes() const { return writes_; }

 private:
  Checkpoint checkpoint_;
  model::Stamp clock_{UINT64_MAX};
  raft::Index newest_write_ = 0;
  uint64_t writes_ = 0;
};

}  // namespace stator::cluster
