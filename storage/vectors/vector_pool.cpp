// A graph reads vectors at random. Large pools therefore ask for huge pages, which save a fifth of the time of a search.
#include "storage/vectors/vector_pool.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstdlib>

#include "model/assert.h"

namespace stator::storage {
namespace {

constexpr size_t kSmallChunkBytes = 128 * 1024;
constexpr size_t kHugePageBytes = 2 * 1024 * 1024;

// It is mapped directly, because the allocator would leave the advice on memory that it uses again for other things.
std::shared_ptr<void> map_huge_page() {
  size_t size = 2 * kHugePageBytes;  // to contain an aligned page; the rest is never touched
  void* const mapped = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (mapped == MAP_FAILED) return nullptr;
  (void)::madvise(mapped, size, MADV_HUGEPAGE);  // all of it, so that neighbouring mappings merge
  void* page = mapped;
  std::align(kHugePageBytes, kHugePageBytes, page, size);
  return {page, [mapped](void*) { ::munmap(mapped, 2 * kHugePageBytes); }};
}

}  // namespace

void VectorPool::add(PooledVector& vector, const float* components) {
  if (chunks_.empty() || (chunks_.back().vectors + 1) * dimensions_ * sizeof(float) > chunks_.back().bytes) {
    chunks_.push_back(chunk_bytes_ < 4 * kHugePageBytes
                          ? Chunk{{std::aligned_alloc(64, kSmallChunkBytes), std::free}, kSmallChunkBytes}
                          : Chunk{map_huge_page(), kHugePageBytes});
    STATOR_ASSERT(chunks_.back().memory != nullptr, "there is memory for vectors");
    chunk_bytes_ += chunks_.back().bytes;
  }
  Chunk& chunk = chunks_.back();
  vector = {static_cast<float*>(chunk.memory.get()) + chunk.vectors++ * dimensions_, vectors_.size()};
  std::copy_n(components, dimensions_, vector.components);
  vectors_.push_back(&vector);
}

void VectorPool::remove(const PooledVector& vector) {
  if (PooledVector* last = vectors_.back(); last != &vector) {
    std::copy_n(last->components, dimensions_, vector.components);
    *last = vector;
    vectors_[vector.slot] = last;
  }
  vectors_.pop_back();
  if (--chunks_.back().vectors != 0) return;
  chunk_bytes_ -= chunks_.back().bytes;
  chunks_.pop_back();
}

}  // namespace stator::storage
