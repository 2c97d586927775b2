// The form of a vector in memory, and what can be known of distances from it. Pure; any thread.
//
// A quantized vector has 256 or 16 levels, evenly spaced from its smallest to its largest component, so nothing is trained. Each
// component is rounded up or down at random, without bias. The errors are thus independent of any query, whatever the data is
// like, and change a distance with a standard deviation of at most half a step.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "storage/vectors/distance.h"

namespace stator::storage {

enum class VectorPrecision : uint8_t {
  kNibbles,     // while memory is short
  kBytes,       // the usual one
  kFloats,      // where bytes cannot tell many vectors apart
  kOnlyFloats,  // it has too few dimensions or too extreme components to be quantized
};

struct VectorCode;
using CodeTable = std::vector<VectorCode*>;

// The components follow it in memory.
struct VectorCode {
  double squares = 0;  // of the decoded vector, as is its length
  double length = 0;
  float lowest = 0;
  float step = 0;
  float error = 0;  // the distance between the decoded and the true vector
  uint32_t level_sum = 0;
  CodeTable* table = nullptr;  // while it is in a pool, which keeps (*table)[number] pointing to it
  uint32_t number = 0;
  VectorPrecision precision = VectorPrecision::kBytes;

  bool has_floats() const { return precision >= VectorPrecision::kFloats; }
  bool is_clearly_longer_than(const VectorCode& other) const { return length > 1.05 * other.length; }
};

// A code outside a pool.
class OwnedCode {
 public:
  explicit OwnedCode(size_t bytes) : memory_((bytes + sizeof(VectorCode) - 1) / sizeof(VectorCode)) {}
  VectorCode& operator*() { return *memory_.data(); }
  const VectorCode& operator*() const { return *memory_.data(); }
  const VectorCode* operator->() const { return memory_.data(); }

 private:
  std::vector<VectorCode> memory_;
};

// A query in both forms, since codes of the same kind are compared fastest.
struct QueryCodes {
  const VectorCode& quantized;
  const VectorCode& precise;

  const VectorCode& like(const VectorCode& other) const { return other.has_floats() ? precise : quantized; }
};

// Of the negated dot product, or else of the Euclidean distance, which unlike an estimate is not squared.
struct DistanceBounds {
  double lower = 0;
  double upper = 0;
};

class VectorCodec {
 public:
  explicit VectorCodec(const model::VectorSpec& spec, const DistanceKernels& kernels = supported_distance_kernels().front());

  void normalize(std::span<float> vector) const { floats_.normalize(vector); }
  // The result may have kOnlyFloats instead. Codes that are compared need different seeds. REQUIRES: the vector is normalized.
  OwnedCode encode(std::span<const float> vector, VectorPrecision precision, uint64_t seed) const;
  // With the next lower precision. REQUIRES: it has kFloats or kBytes.
  OwnedCode coarsen(const VectorCode& code) const;
  OwnedCode mean_of(std::span<const VectorCode* const> codes) const;
  VectorPrecision usual_precision() const;
  size_t code_bytes(VectorPrecision precision) const;

  // An unbiased estimate of the VectorDistance of the true vectors. For nearly equal ones it may be negative.
  double estimate(const VectorCode& a, const VectorCode& b) const;
  // Allows for an effect of so many `steps` of each code.
  DistanceBounds bounds(const VectorCode& a, const VectorCode& b, double estimate, double steps) const;
  // The VectorDistance of the decoded vectors in double precision.
  double precise_distance(const VectorCode& a, const VectorCode& b) const;
  bool ranks_by_product() const { return function_ == model::DistanceFunction::kDotProduct; }

 private:
  void quantize(std::span<const float> vector, VectorCode& code, uint64_t seed) const;
  // These return the code's own components if they have the form, and otherwise fill `buffer`.
  const uint8_t* levels_of(const VectorCode& code, uint8_t* buffer) const;
  const float* floats_of(const VectorCode& code, float* buffer) const;
  uint32_t products_with_nibbles(const VectorCode& a, const VectorCode& b) const;
  double distance_of_floats(const VectorCode& a, const VectorCode& b) const;

  model::DistanceFunction function_;
  size_t dimensions_;
  size_t blocks_;  // of levels; the last is filled with zeros
  VectorDistance floats_;
  DistanceKernels kernels_;
};

}  // namespace stator::storage
