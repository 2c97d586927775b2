// The components of a partition's cached vectors, packed without gaps. A removal moves the last vector into the hole, so memory
// is returned as vectors go, and none is lost to the allocator's size classes. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace stator::storage {

// Must keep its address while it is in a pool, which updates it.
struct PooledVector {
  float* components = nullptr;
  size_t slot = 0;
};

class VectorPool {
 public:
  explicit VectorPool(size_t dimensions)
      : dimensions_(dimensions), chunk_vectors_(std::max<size_t>(kChunkFloats / dimensions, 1)) {}

  void add(PooledVector& vector, const float* components) {
    const size_t in_chunk = vectors_.size() % chunk_vectors_;
    if (in_chunk == 0) chunks_.push_back(std::make_unique_for_overwrite<float[]>(chunk_vectors_ * dimensions_));
    vector = {chunks_.back().get() + in_chunk * dimensions_, vectors_.size()};
    std::copy_n(components, dimensions_, vector.components);
    vectors_.push_back(&vector);
  }

  void remove(const PooledVector& vector) {
    if (PooledVector* last = vectors_.back(); last != &vector) {
      std::copy_n(last->components, dimensions_, vector.components);
      *last = vector;
      vectors_[vector.slot] = last;
    }
    vectors_.pop_back();
    if (vectors_.size() % chunk_vectors_ == 0) chunks_.pop_back();
  }

  uint64_t bytes() const { return chunks_.size() * kChunkFloats * sizeof(float) + vectors_.capacity() * sizeof(void*); }

 private:
  static constexpr size_t kChunkFloats = 32 * 1024;

  const size_t dimensions_;
  const size_t chunk_vectors_;
  std::vector<std::unique_ptr<float[]>> chunks_;
  std::vector<PooledVector*> vectors_;  // by slot
};

}  // namespace stator::storage
