// ItemCounter: after a split, recounts what each half holds.
#pragma once

#include <memory>

#include "actors/upkeep/upkeep_task.h"

namespace stator::actors {

struct Recount;

class ItemCounter : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  // Gives up a recount that is no longer needed, and with it its snapshot.
  void observe();
  UpkeepTime due() const { return is_needed() ? kDueNow : kNeverDue; }
  // If it returns false, the leader gets another turn when the budget allows a step.
  bool has_budget() {
    return pacer_.try_start(leader_.bind([] {}));
  }
  // Counts some of the rows.
  void count(StepDone done);

 private:
  bool is_needed() const { return partition_.serving && replica_.applied_state().counts_approximate; }

  os::Pacer pacer_{services_.background, os::BackgroundClass::kJob};
  std::shared_ptr<Recount> recount_;  // only the reader touches its fields during a step
};

}  // namespace stator::actors
