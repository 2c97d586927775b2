// TombstoneCounter: counts the tombstones of a global table's partition that wait for the floor, for operators. It reads their
// expiry rows again and again, a piece for each tick, so nothing is stored and splits need no care.
#pragma once

#include <cstdint>

#include "actors/upkeep/upkeep_task.h"

namespace stator::actors {

struct TombstoneRound {
  model::KeyRange items;  // the partition's
  model::KeyRange rest;   // the expiry rows that are still to be read; empty if no round is under way
  uint64_t counted = 0;
};

class TombstoneCounter : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  // `newest`: the stamp of the last applied entry.
  void tick(model::Stamp floor, model::Stamp newest, const model::KeyRange& range);
  UpkeepTime due() const { return next_piece_; }
  // As of the last complete round.
  uint64_t count() const { return count_; }

 private:
  uint64_t count_ = 0;
  TombstoneRound round_;
  UpkeepTime next_piece_ = kDueNow;
};

}  // namespace stator::actors
