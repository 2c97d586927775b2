// Where codes are kept, and for how long.
#include "storage/vectors/vector_points.h"

#include <utility>

namespace stator::storage {
namespace {

// With fewer, nibbles would save less than a tenth of an entry.
constexpr size_t kNibbleDimensionsMin = 96;

model::VectorSpec with_metric_distance(model::VectorSpec spec) {
  if (spec.distance == model::DistanceFunction::kDotProduct) spec.distance = model::DistanceFunction::kEuclidean;
  return spec;
}

}  // namespace

VectorSpace::VectorSpace(const model::VectorSpec& vector_spec, size_t points_for_graph)
    : spec(vector_spec),
      graph_min(points_for_graph),
      codec(spec),
      metric(with_metric_distance(spec)),
      pools_{VectorPool(codec.code_bytes(VectorPrecision::kNibbles)), VectorPool(codec.code_bytes(VectorPrecision::kBytes)),
             VectorPool(codec.code_bytes(VectorPrecision::kFloats)), VectorPool(codec.code_bytes(VectorPrecision::kOnlyFloats))} {
}

void VectorSpace::replace(VectorCode& pooled, const VectorCode& code) {
  CodeTable& table = *pooled.table;
  const uint32_t number = pooled.number;
  pool(pooled.precision).remove(pooled);
  pool(code.precision).add(code, table, number);
}

void VectorSpace::coarsen() {
  using enum VectorPrecision;
  VectorCode& code = pool(pool(kFloats).size() != 0 ? kFloats : kBytes).last();
  replace(code, *codec.coarsen(code));
}

uint64_t VectorSpace::bytes() const {
  uint64_t bytes = 0;
  for (const VectorPool& codes : pools_) bytes += codes.bytes();
  return bytes;
}

uint64_t VectorSpace::coarsening_bytes() const {
  using enum VectorPrecision;
  const size_t least = codec.code_bytes(spec.dimensions < kNibbleDimensionsMin ? kBytes : kNibbles);
  return pool(kFloats).size() * (codec.code_bytes(kFloats) - least) + pool(kBytes).size() * (codec.code_bytes(kBytes) - least);
}

uint64_t VectorSpace::refined_bytes(uint64_t more_codes) const {
  const VectorPool& usual = pool(codec.usual_precision());
  const uint64_t in_other_pools = bytes() - usual.bytes() - pool(VectorPrecision::kNibbles).bytes();
  return in_other_pools + usual.bytes_for(usual.size() + coarse_codes() + more_codes);
}

uint32_t VectorPoints::find(uint64_t hash) const {
  return index_.find(hash, [](const Point&) { return true; });
}

uint32_t VectorPoints::add(uint64_t hash, const VectorCode& code) {
  if (first_free_ == kNoNumber) {
    first_free_ = end();
    resize_tightly(points_, points_.size() + 1);
    resize_tightly(codes_, points_.size());
  }
  const uint32_t point = std::exchange(first_free_, points_[first_free_].next_in_bucket);
  points_[point].hash = hash;
  index_.insert(point);
  space_.pool(code.precision).add(code, codes_, point);
  return point;
}

void VectorPoints::release(uint32_t point) {
  if (--points_[point].references == 0) unused_.push_back(point);
}

void VectorPoints::free_unused() {
  for (const uint32_t point : std::exchange(unused_, {})) {
    if (points_[point].references != 0 || codes_[point] == nullptr) continue;
    space_.pool(codes_[point]->precision).remove(*codes_[point]);
    codes_[point] = nullptr;
    index_.erase(point);
    points_[point].next_in_bucket = std::exchange(first_free_, point);
  }
}

}  // namespace stator::storage
