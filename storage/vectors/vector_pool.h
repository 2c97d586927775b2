// A partition's codes of one precision, packed without gaps. A removal moves the last code into the hole, so memory is returned
// as vectors go, and none is lost to the allocator's size classes. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "storage/vectors/vector_code.h"

namespace stator::storage {

class VectorPool {
 public:
  explicit VectorPool(size_t code_bytes) : code_bytes_(code_bytes) {}

  // Keeps table[number] pointing to a copy of the code, until that is removed.
  void add(const VectorCode& code, CodeTable& table, uint32_t number);
  void remove(VectorCode& code);
  // REQUIRES: size() > 0.
  VectorCode& last() const;

  size_t size() const { return size_; }
  uint64_t bytes() const { return bytes_; }
  // What the next add() allocates.
  uint64_t growth_bytes() const;
  // What bytes() is when the pool has so many codes.
  uint64_t bytes_for(uint64_t codes) const;

 private:
  struct Chunk {
    std::shared_ptr<void> memory;
    size_t bytes = 0;
    size_t codes = 0;
  };

  const size_t code_bytes_;
  std::vector<Chunk> chunks_;
  size_t size_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace stator::storage
