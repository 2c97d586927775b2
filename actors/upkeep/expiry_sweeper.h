// ExpirySweeper: deletes items whose time to live has ended; in an index or a global table, also tombstones that are old enough.
#pragma once

#include "actors/upkeep/upkeep_task.h"
#include "cluster/items/sweep_plan.h"

namespace stator::actors {

class ExpirySweeper : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  UpkeepTime due() const;
  // Deletes some of what has expired.
  void sweep(StepDone done);

 private:
  cluster::SweepPlan plan_;
  UpkeepTime next_sweep_ = kDueNow;
};

}  // namespace stator::actors
