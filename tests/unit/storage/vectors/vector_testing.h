// Seeded vectors, and an index for them. STATOR_SEED changes the vectors.
#pragma once

#include <cstdlib>
#include <random>
#include <vector>

#include "model/table.h"
#include "tests/seed.h"

namespace stator::storage {

inline model::GlobalIndex test_vector_index(uint32_t dimensions, model::DistanceFunction distance) {
  model::GlobalIndex index;
  index.vector = {"v", dimensions, distance, {{"tag", model::AttributeType::kN}}};
  return index;
}

class RandomVectors {
 public:
  size_t below(size_t end) { return engine_() % end; }
  std::vector<float> next(size_t dimensions, float scale = 1) {
    std::vector<float> vector(dimensions);
    for (float& component : vector) component = normal_(engine_) * scale;
    return vector;
  }
  std::vector<float> near(std::vector<float> vector, float scale) {
    for (float& component : vector) component += normal_(engine_) * scale;
    return vector;
  }

 private:
  std::mt19937_64 engine_{chosen_seed().value_or(1)};
  std::normal_distribution<float> normal_;
};

}  // namespace stator::storage
