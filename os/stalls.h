// Stalls: the work of a process that stands still, as the watchdog passes it to the health check (docs/internals/health.md).
#pragma once

#include <cstdint>
#include <string>

#include "model/stage.h"

namespace stator::os {

struct Stalls {
  // Of the work that clients wait for:
  model::PerStage<uint32_t> waiting_ms = {};  // how long the oldest has stood still
  model::PerStage<uint32_t> pending = {};     // the queues, long jobs or reads that are waited for

  // The names of the executors that have stood still for kStuckAfterSeconds, with commas.
  std::string stuck = {};       // clients wait for these
  std::string background = {};  // the others
};

}  // namespace stator::os
