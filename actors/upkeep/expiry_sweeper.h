// ExpirySweeper: deletes items whose time to live has ended; in an index or a global table, also tombstones that are old enough.
#pragma once

#include <optional>
#include <vector>

#include "actors/upkeep/upkeep_task.h"
#include "cluster/items/sweep_plan.h"

namespace stator::actors {

class ExpirySweeper : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  // Ends the wait for room if nothing is to be swept any more.
  void update_wait();
  UpkeepTime due() const;
  // Deletes some of what has expired.
  void sweep(StepDone done);

 private:
  // Takes the errors of one sweep's deletions, and returns whether there were none. REQUIRES: there was a deletion.
  bool note_outcome(const std::vector<std::optional<api::Error>>& errors);

  os::WorkWait wait_{services_.waits};
  cluster::SweepPlan plan_;
  UpkeepTime next_sweep_ = kDueNow;
};

}  // namespace stator::actors
