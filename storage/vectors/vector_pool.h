// The components of a partition's cached vectors, packed without gaps. A removal moves the last vector into the hole, so memory
// is returned as vectors go, and none is lost to the allocator's size classes. Not thread-safe.
#pragma once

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
  explicit VectorPool(size_t dimensions) : dimensions_(dimensions) {}

  void add(PooledVector& vector, const float* components);
  void remove(const PooledVector& vector);
  uint64_t bytes() const { return chunk_bytes_ + vectors_.capacity() * sizeof(void*); }

 private:
  struct Chunk {
    std::shared_ptr<void> memory;
    size_t bytes = 0;
    size_t vectors = 0;
  };

  const size_t dimensions_;
  std::vector<Chunk> chunks_;
  uint64_t chunk_bytes_ = 0;
  std::vector<PooledVector*> vectors_;  // by slot
};

}  // namespace stator::storage
