// The workload of the vector simulation.
#pragma once

#include <memory>

#include "tests/simulation/node/workload.h"

namespace stator::simulated {

// Writes to the table Points, and compares searches of its vector indexes "whole" and "grouped" with an exact model. It also
// deletes the first index and creates it again. Steps may continue after verify(). `fixed_points` items never change.
// If `approximate`, as graphs are, a few searches may miss an item.
std::unique_ptr<Workload> vector_searches(size_t fixed_points, bool approximate);

}  // namespace stator::simulated
