// The distance by which the nodes of a graph choose their links. Usually it is the one that searches use.
//
// The dot product is unfit for that: all nodes would link to the few that are longest in the direction of the mean, and a query
// in another direction could not reach its results. Those lie on the outside of the data. An inversion in a sphere around the
// mean m turns the outside into the middle, where the points have the most links:
//
//   distance(a, b) = |a - b|² / (|a - m|² |b - m|²)
//
// Searches do not use this class. The const functions may run together.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "storage/vectors/vector_points.h"

namespace stator::storage {

class LinkDistance {
 public:
  // `points` outlives it.
  explicit LinkDistance(const VectorPoints& points) : points_(&points) {}

  // Takes the mean from a sample of the points. Existing links stay useful, so it may follow the data as that changes.
  void center_on(std::span<const uint32_t> sample);
  void prepare(uint32_t point);
  // REQUIRES: both points were prepared after the last center_on().
  double operator()(uint32_t a, uint32_t b) const {
    const double distance = points_->space().metric.estimate(points_->code(a), points_->code(b));
    return mean_ ? distance * (weights_[a] * weights_[b]) : distance;
  }

  const VectorPoints& points() const { return *points_; }
  bool is_inverted() const { return mean_.has_value(); }
  uint64_t bytes() const { return array_bytes(weights_); }

 private:
  const VectorPoints* points_;
  std::optional<OwnedCode> mean_;
  std::vector<double> weights_;  // by point: 1 / |point - m|²
};

}  // namespace stator::storage
