// The mean of the points, and their distances from it.
#include "storage/vectors/link_distance.h"

#include <algorithm>

#include "model/assert.h"

namespace stator::storage {

void LinkDistance::center_on(std::span<const uint32_t> sample) {
  STATOR_ASSERT(!sample.empty(), "a mean needs points");
  const auto [shortest, longest] =
      std::ranges::minmax(sample, {}, [this](uint32_t point) { return points_->code(point).length; });
  // Among vectors of one length, the Euclidean distance gives the same order as the dot product.
  if (!mean_ && !points_->code(longest).is_clearly_longer_than(points_->code(shortest))) return;
  std::vector<const VectorCode*> codes;
  codes.reserve(sample.size());
  for (const uint32_t point : sample) codes.push_back(&points_->code(point));
  mean_ = points_->space().codec.mean_of(codes);
}

void LinkDistance::prepare(uint32_t point) {
  // With this, the distances of a point at the mean are finite for all floats.
  constexpr double kSquaredRadiusMin = 1e-90;
  if (!mean_) return;
  resize_tightly(weights_, points_->end());
  const VectorCode& code = points_->code(point);
  const double squared_radius = points_->space().metric.estimate(**mean_, code);
  weights_[point] = 1 / std::max({squared_radius, double{code.error} * code.error, kSquaredRadiusMin});
}

}  // namespace stator::storage
