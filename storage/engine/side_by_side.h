// Lets one job have many reads at the disk at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "storage/engine/reader_pool.h"

namespace stator::storage {

inline constexpr size_t kSideBySideReadsMax = 32;
// The caches should still have the first rows when the job comes to them.
inline constexpr uint64_t kSideBySideBytesMax = uint64_t{4} << 20U;

struct SideBySideReads {
  size_t count = 0;
  std::function<uint64_t(size_t)> read;  // thread-safe; returns the bytes that it has read
  uint64_t table = 0;                    // whose turns the reads take
  uint64_t held_bytes = 0;               // by the calling job
};

// Calls read(0), read(1) and so on, on this thread and on those of `pool`, until all are done or kSideBySideBytesMax are read.
// Returns the number of calls, which have all ended. If the pool is busy, this thread does them alone.
size_t read_side_by_side(ReaderPool& pool, SideBySideReads reads);

}  // namespace stator::storage
