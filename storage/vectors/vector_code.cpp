// Quantizing vectors, and comparing them. Nibbles have the first half of the levels in their low bits, and the second in the
// high.
#include "storage/vectors/vector_code.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstring>

#include "model/assert.h"

namespace stator::storage {
namespace {

constexpr size_t kCodeDimensionsMax = 4096;
// With fewer, the floats are small beside the rest of an entry, and 256 levels would not separate close neighbours.
constexpr size_t kQuantizedDimensionsMin = 17;
// Beyond this and its inverse, a step or an error could leave the range of floats.
constexpr double kQuantizedSquaresMax = 1e30;
constexpr double kComponentRounding = 3e-7;
constexpr double kFloatSumRounding = 1e-5;

using LevelBuffer = std::array<uint8_t, kCodeDimensionsMax>;
using FloatBuffer = std::array<float, kCodeDimensionsMax>;

const uint8_t* components_of(const VectorCode& code) { return reinterpret_cast<const uint8_t*>(&code + 1); }
uint8_t* components_of(VectorCode& code) { return reinterpret_cast<uint8_t*>(&code + 1); }

double squared_error_of(const VectorCode& code) { return double{code.error} * code.error; }

// The dot product of two quantized vectors, from that of their levels.
double product_of_codes(const VectorCode& a, const VectorCode& b, uint32_t level_products, size_t dimensions) {
  const double lowest = b.lowest, step = b.step;
  return a.lowest * (lowest * static_cast<double>(dimensions) + step * b.level_sum) +
         a.step * (lowest * a.level_sum + step * level_products);
}

}  // namespace

VectorCodec::VectorCodec(const model::VectorSpec& spec, const DistanceKernels& kernels)
    : function_(spec.distance),
      dimensions_(spec.dimensions),
      blocks_((dimensions_ + kByteBlock - 1) / kByteBlock),
      floats_(spec, kernels),
      kernels_(kernels) {
  STATOR_ASSERT(dimensions_ <= kCodeDimensionsMax, "a vector fits into the buffers");
}

VectorPrecision VectorCodec::usual_precision() const {
  return dimensions_ < kQuantizedDimensionsMin ? VectorPrecision::kOnlyFloats : VectorPrecision::kBytes;
}

size_t VectorCodec::code_bytes(VectorPrecision precision) const {
  if (precision >= VectorPrecision::kFloats) return sizeof(VectorCode) + (dimensions_ + dimensions_ % 2) * sizeof(float);
  return sizeof(VectorCode) + blocks_ * kByteBlock / (precision == VectorPrecision::kNibbles ? 2 : 1);
}

OwnedCode VectorCodec::encode(std::span<const float> vector, VectorPrecision precision, uint64_t seed) const {
  double squares = 0;
  for (const double component : vector) squares += component * component;
  const bool moderate = squares == 0 || (squares > 1 / kQuantizedSquaresMax && squares < kQuantizedSquaresMax);
  if (dimensions_ < kQuantizedDimensionsMin || !moderate) precision = VectorPrecision::kOnlyFloats;
  OwnedCode owned(code_bytes(precision));
  VectorCode& code = *owned;
  code.precision = precision;
  if (code.has_floats()) {
    std::memcpy(components_of(code), vector.data(), vector.size_bytes());
    code.squares = std::isnan(squares) ? 0 : squares;
  } else {
    quantize(vector, code, seed);
  }
  code.length = std::sqrt(code.squares);
  return owned;
}

void VectorCodec::quantize(std::span<const float> vector, VectorCode& code, uint64_t seed) const {
  const bool nibbles = code.precision == VectorPrecision::kNibbles;
  const int top = nibbles ? 15 : 255;
  float lowest = vector[0], highest = vector[0];
  for (const float component : vector) {
    lowest = std::min(lowest, component);
    highest = std::max(highest, component);
  }
  code.lowest = lowest;
  code.step = (highest - lowest) / static_cast<float>(top);
  const double scale = code.step == 0 ? 0 : 1.0 / code.step;
  LevelBuffer levels{};
  uint32_t sum = 0;
  for (size_t i = 0; i < dimensions_; ++i) {
    seed = seed * 6364136223846793005U + 1442695040888963407U;  // Knuth's generator of MMIX
    // It stays clear of 0 and 1, so that a component that is on a level keeps it.
    const double offset = (static_cast<int>(seed >> 54U) + 0.5) / 1024;
    levels[i] = static_cast<uint8_t>(std::min(static_cast<int>((double{vector[i]} - lowest) * scale + offset), top));
    sum += levels[i];
  }
  code.level_sum = sum;
  const uint32_t level_squares = kernels_.byte_products(levels.data(), levels.data(), blocks_);
  code.squares = std::max(product_of_codes(code, code, level_squares, dimensions_), 0.0);

  const size_t bytes = code_bytes(code.precision) - sizeof(VectorCode);
  for (size_t i = 0; nibbles && i < bytes; ++i) levels[i] |= static_cast<uint8_t>(levels[bytes + i] << 4U);
  std::memcpy(components_of(code), levels.data(), bytes);
  FloatBuffer buffer;
  const float* decoded = floats_of(code, buffer.data());
  double errors = 0;
  for (size_t i = 0; i < dimensions_; ++i) errors += double{decoded[i] - vector[i]} * (decoded[i] - vector[i]);
  code.error = static_cast<float>(std::sqrt(errors));
}

OwnedCode VectorCodec::coarsen(const VectorCode& code) const {
  FloatBuffer buffer;
  const VectorPrecision lower = code.has_floats() ? VectorPrecision::kBytes : VectorPrecision::kNibbles;
  OwnedCode coarse(code_bytes(lower));
  (*coarse).precision = lower;
  quantize({floats_of(code, buffer.data()), dimensions_}, *coarse, std::bit_cast<uint64_t>(code.squares) + code.number);
  (*coarse).length = std::sqrt(coarse->squares);
  (*coarse).error = std::hypot(coarse->error, code.error);
  return coarse;
}

OwnedCode VectorCodec::mean_of(std::span<const VectorCode* const> codes) const {
  std::vector<double> mean(dimensions_);
  const double weight = 1 / static_cast<double>(codes.size());
  FloatBuffer buffer;
  for (const VectorCode* code : codes) {
    const float* components = floats_of(*code, buffer.data());
    for (size_t i = 0; i < dimensions_; ++i) mean[i] += weight * components[i];
  }
  return encode(std::vector<float>(mean.begin(), mean.end()), VectorPrecision::kFloats, 0);
}

const uint8_t* VectorCodec::levels_of(const VectorCode& code, uint8_t* buffer) const {
  if (code.precision == VectorPrecision::kBytes) return components_of(code);
  using Bytes16 = uint8_t __attribute__((vector_size(16)));
  const size_t half = blocks_ * kByteBlock / 2;
  for (size_t i = 0; i < half; i += sizeof(Bytes16)) {
    Bytes16 both;
    std::memcpy(&both, components_of(code) + i, sizeof both);
    const Bytes16 low = both & 15, high = both >> 4;
    std::memcpy(buffer + i, &low, sizeof low);
    std::memcpy(buffer + half + i, &high, sizeof high);
  }
  return buffer;
}

const float* VectorCodec::floats_of(const VectorCode& code, float* __restrict buffer) const {
  if (code.has_floats()) return reinterpret_cast<const float*>(components_of(code));
  LevelBuffer unpacked;
  const uint8_t* levels = levels_of(code, unpacked.data());
  const float lowest = code.lowest, step = code.step;
  const size_t count = blocks_ * kByteBlock;
  for (size_t i = 0; i < count; ++i) buffer[i] = lowest + step * static_cast<float>(levels[i]);
  return buffer;
}

// These two are not inlined, so that the usual case needs no large stack frame.
[[gnu::noinline]] uint32_t VectorCodec::products_with_nibbles(const VectorCode& a, const VectorCode& b) const {
  LevelBuffer first, second;
  return kernels_.byte_products(levels_of(a, first.data()), levels_of(b, second.data()), blocks_);
}

[[gnu::noinline]] double VectorCodec::distance_of_floats(const VectorCode& a, const VectorCode& b) const {
  FloatBuffer first, second;
  return floats_(floats_of(a, first.data()), floats_of(b, second.data()));
}

double VectorCodec::precise_distance(const VectorCode& a, const VectorCode& b) const {
  FloatBuffer first, second;
  return floats_.in_double_precision(floats_of(a, first.data()), floats_of(b, second.data()));
}

double VectorCodec::estimate(const VectorCode& a, const VectorCode& b) const {
  double distance = 0;
  if (a.has_floats() || b.has_floats()) {
    distance = distance_of_floats(a, b);
    // A vector without a direction has the same distance from all others, whatever their errors are.
    if (function_ == model::DistanceFunction::kCosine && (a.length == 0 || b.length == 0)) return distance;
  } else {
    const bool bytes = a.precision == VectorPrecision::kBytes && b.precision == VectorPrecision::kBytes;
    const uint32_t levels =
        bytes ? kernels_.byte_products(components_of(a), components_of(b), blocks_) : products_with_nibbles(a, b);
    const double product = product_of_codes(a, b, levels, dimensions_);
    distance = ranks_by_product() ? -product : a.squares + b.squares - 2 * product;
  }
  return ranks_by_product() ? distance : distance - squared_error_of(a) - squared_error_of(b);
}

// A margin bounds the part of a code's error that lies along a given direction. With the true distance D and the errors r and s,
// a Euclidean estimate is D² + 2 D (the part of r - s along the difference) - 2 r·s, which is solved for D.
DistanceBounds VectorCodec::bounds(const VectorCode& a, const VectorCode& b, double estimate, double steps) const {
  const auto margin_of = [&](const VectorCode& code) {
    const bool rounded = !code.has_floats() || function_ == model::DistanceFunction::kCosine;
    return std::min<double>(code.error, steps * code.step) + (rounded ? kComponentRounding * code.length : 0);
  };
  const double of_a = margin_of(a), of_b = margin_of(b);
  if (ranks_by_product()) {
    const double margin = of_a * (b.length + b.error) + (of_b + kFloatSumRounding * b.length) * a.length;
    return {estimate - margin, estimate + margin};
  }
  estimate = std::max(estimate, 0.0);
  const double margin = of_a + of_b;
  const double middle = estimate + margin * margin;
  // The squared error itself is slightly uncertain, most for nibbles, which were made from bytes.
  const auto doubt_of = [](const VectorCode& code) {
    const double of_bytes = code.precision == VectorPrecision::kNibbles ? code.step / 3 : 0;
    const double rounding = code.has_floats() ? 0 : kComponentRounding * code.length;
    return code.error * (of_bytes + rounding + kFloatSumRounding * code.error) + rounding * rounding;
  };
  const double spread = 2 * of_a * b.error + kFloatSumRounding * estimate + doubt_of(a) + doubt_of(b);
  return {std::sqrt(std::max(middle - spread, 0.0)) - margin, std::sqrt(middle + spread) + margin};
}

}  // namespace stator::storage
