// Scores of vector searches.
#include "model/vector_query.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <numeric>

#include "model/assert.h"

namespace stator::model {
namespace {

// Several partial sums let the processor overlap the additions. Their order is fixed, so that the rounding is too.
template <class Term>
double sum_over_dimensions(std::span<const float> a, std::span<const float> b, Term term) {
  constexpr size_t kLanes = 8;
  std::array<double, kLanes> sums{};
  const float* const left = a.data();
  const float* const right = b.data();
  size_t i = 0;
  for (; i + kLanes <= a.size(); i += kLanes) {
#pragma GCC unroll 8
    for (size_t lane = 0; lane < kLanes; ++lane) sums[lane] += term(left[i + lane], right[i + lane]);
  }
  double sum = std::accumulate(sums.begin(), sums.end(), 0.0);
  for (; i < a.size(); ++i) sum += term(left[i], right[i]);
  return sum;
}

double precise_dot_product(std::span<const float> a, std::span<const float> b) {
  return sum_over_dimensions(a, b, [](double x, double y) { return x * y; });
}

}  // namespace

double vector_score(DistanceFunction distance, std::span<const float> a, std::span<const float> b) {
  STATOR_ASSERT(a.size() == b.size(), "both vectors have the index's dimensions");
  if (distance == DistanceFunction::kDotProduct) return precise_dot_product(a, b);
  if (distance == DistanceFunction::kEuclidean)
    return std::sqrt(sum_over_dimensions(a, b, [](double x, double y) { return (x - y) * (x - y); }));
  const double lengths = std::sqrt(precise_dot_product(a, a) * precise_dot_product(b, b));
  // A vector of zeros has no direction, and counts as orthogonal to every vector.
  return lengths == 0 ? 1 : std::clamp(1 - (precise_dot_product(a, b) / lengths), 0.0, 2.0);
}

}  // namespace stator::model
