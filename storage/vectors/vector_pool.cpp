// A graph reads vectors at random. Large pools therefore ask for huge pages, which save a fifth of the time of a search.
#include "storage/vectors/vector_pool.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>

#include "model/assert.h"

namespace stator::storage {
namespace {

constexpr size_t kSmallChunkBytes = 128 * 1024;
constexpr size_t kHugePageBytes = 2 * 1024 * 1024;
constexpr size_t kSmallChunksMax = 4 * kHugePageBytes / kSmallChunkBytes;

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

uint64_t VectorPool::growth_bytes() const {
  if (!chunks_.empty() && (chunks_.back().codes + 1) * code_bytes_ <= chunks_.back().bytes) return 0;
  return chunks_.size() < kSmallChunksMax ? kSmallChunkBytes : kHugePageBytes;
}

uint64_t VectorPool::bytes_for(uint64_t codes) const {
  const auto in_chunks = [this](uint64_t count, uint64_t chunk_bytes) {
    const uint64_t per_chunk = chunk_bytes / code_bytes_;
    return (count + per_chunk - 1) / per_chunk * chunk_bytes;
  };
  const uint64_t in_small_chunks = std::min<uint64_t>(codes, kSmallChunksMax * (kSmallChunkBytes / code_bytes_));
  return in_chunks(in_small_chunks, kSmallChunkBytes) + in_chunks(codes - in_small_chunks, kHugePageBytes);
}

VectorCode& VectorPool::last() const {
  char* const memory = static_cast<char*>(chunks_.back().memory.get());
  return *reinterpret_cast<VectorCode*>(memory + (chunks_.back().codes - 1) * code_bytes_);
}

void VectorPool::add(const VectorCode& code, CodeTable& table, uint32_t number) {
  if (const uint64_t bytes = growth_bytes(); bytes != 0) {
    chunks_.push_back(bytes == kHugePageBytes ? Chunk{map_huge_page(), bytes}
                                              : Chunk{{std::aligned_alloc(64, bytes), std::free}, bytes});
    STATOR_ASSERT(chunks_.back().memory != nullptr, "there is memory for vectors");
    bytes_ += bytes;
  }
  ++chunks_.back().codes;
  ++size_;
  VectorCode& added = last();
  std::memcpy(static_cast<void*>(&added), &code, code_bytes_);
  added.table = &table;
  added.number = number;
  table[number] = &added;
}

void VectorPool::remove(VectorCode& code) {
  if (&code != &last()) {
    std::memcpy(static_cast<void*>(&code), &last(), code_bytes_);
    (*code.table)[code.number] = &code;
  }
  --size_;
  if (--chunks_.back().codes != 0) return;
  bytes_ -= chunks_.back().bytes;
  chunks_.pop_back();
}

}  // namespace stator::storage
