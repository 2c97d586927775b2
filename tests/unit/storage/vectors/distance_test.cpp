// Goal: every kernel that this processor can run, the portable one too, agrees with the scores at any length and magnitude.

#include <gtest/gtest.h>

#include <cmath>

#include "model/vector_query.h"
#include "storage/vectors/distance.h"
#include "tests/unit/storage/vectors/vector_testing.h"

namespace stator::storage {
namespace {

TEST(VectorDistance, AgreesWithTheScores) {
  using enum model::DistanceFunction;
  RandomVectors random;
  ASSERT_EQ(supported_distance_kernels().back().name, "portable");
  for (const DistanceKernels& kernels : supported_distance_kernels()) {
    for (const auto function : {kCosine, kDotProduct, kEuclidean}) {
      for (uint32_t dimensions = 1; dimensions <= 4096; dimensions += dimensions < 150 ? 1 : 1973) {
        const VectorDistance distance(*test_vector_index(dimensions, function).vector, kernels);
        for (const float scale : {0.0F, 1e-36F, 1e-21F, 1.0F, 1e19F, 1e37F}) {
          auto a = random.next(dimensions, scale), b = random.next(dimensions, scale);
          const double score = model::vector_score(function, a, b);
          const double expected = function == kCosine ? 2 * score : function == kDotProduct ? -score : score * score;
          distance.normalize(a);
          distance.normalize(b);
          ASSERT_NEAR(distance(a.data(), b.data()), expected, function == kCosine ? 1e-5 : 1e-5 * dimensions * scale * scale)
              << kernels.name << ", " << dimensions << " dimensions, scale " << scale;
        }
      }
    }
  }
}

}  // namespace

}  // namespace stator::storage
