// ItemCounter: after a split, recounts what each half holds.
#pragma once

#include <memory>

#include "actors/upkeep/upkeep_task.h"

namespace stator::actors {

// Of a recount, in one step; a step at a time, each after a pause.
inline constexpr size_t kRecountRows = 8192;

struct Recount;

class ItemCounter : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  // Gives up a recount that is no longer needed, and with it its snapshot.
  void observe();
  UpkeepTime due() const { return is_needed() ? next_count_ : kNeverDue; }
  // Counts some of the rows.
  void count(StepDone done);

 private:
  bool is_needed() const { return partition_.serving && replica_.applied_state().counts_approximate; }

  UpkeepTime next_count_ = kDueNow;
  std::shared_ptr<Recount> recount_;  // only the reader touches its fields during a step
};

}  // namespace stator::actors
