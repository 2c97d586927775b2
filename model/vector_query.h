// What a vector search asks of the entries of an index (model/vector_index.h), and how they are scored. Pure; any thread.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "model/attribute_value.h"
#include "model/table.h"

namespace stator::model {

struct VectorQuery {
  std::vector<float> vector;  // finite, and of the index's dimensions
  uint32_t top_k = 0;
  Item filters;  // the values that inline filter attributes must equal. The HASH value is part of the searched range instead
};

// The score that clients receive. It is computed in double precision, so it is finite, and equal on every processor.
// REQUIRES: both vectors have the same size.
double vector_score(DistanceFunction distance, std::span<const float> a, std::span<const float> b);

}  // namespace stator::model
