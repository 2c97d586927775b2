// SplitStarter: begins a split that group 0 asks for, with the places of builds for the new half (docs/internals/splits.md).
#pragma once

#include <memory>
#include <utility>

#include "actors/upkeep/upkeep_task.h"
#include "cluster/log/split.h"

namespace stator::actors {

class SplitStarter : public UpkeepTask {
 public:
  using UpkeepTask::UpkeepTask;

  // Null if no split is to be made.
  void set_desired_split(std::shared_ptr<const cluster::Split> split) { desired_ = std::move(split); }
  UpkeepTime due() const;
  void split(StepDone done) const;

 private:
  std::shared_ptr<const cluster::Split> desired_;
};

}  // namespace stator::actors
