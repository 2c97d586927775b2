// The executor (os/executor.h) that stands for CAF's workers, which run the router and the partitions' turns.
#pragma once

#include "os/executor.h"

namespace stator::actors {

inline os::Executor& actor_workers() {
  static os::Executor executor("actor-workers", os::Executor::Backlog::kWhileBusy);
  return executor;
}

}  // namespace stator::actors
