// The clients of a JobRun. Each keeps the World that it is given.
#pragma once

#include <memory>

#include "tests/simulation/node/jobs/world.h"

namespace stator::simulated::jobs {

// Puts, deletions, transactions over both tables, and items that expire. In the end the tables are as the history says.
std::unique_ptr<Workload> writers(World& world);

// Uses every feature once, in a drawn order and three at a time, and checks each table that is restored or imported.
class Operators : public Workload {
 public:
  virtual bool finished() const = 0;
};
std::unique_ptr<Operators> operators(World& world);

}  // namespace stator::simulated::jobs
