// The sizes that follow from the memory and from the size of the store. The server's memory plan counts them too. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace stator::storage {

inline constexpr uint64_t kTableFileBytesMax = uint64_t{32} << 20U;

// LevelDB visits all files of a stripe for each compaction, so files grow once there would be more than about a thousand. They
// stay within the write buffer, since larger ones make compactions longer, and level 0 fills meanwhile.
constexpr uint64_t table_file_bytes_for(uint64_t write_buffer_bytes, uint64_t stripe_bytes = 0) {
  const uint64_t least = std::clamp(write_buffer_bytes / 4, uint64_t{2} << 20U, uint64_t{8} << 20U);
  return std::max(least, std::min({stripe_bytes / 1024, write_buffer_bytes, kTableFileBytesMax}));
}

// A larger block makes a get read more, but needs no more of its table's index. Blocks double when the indexes would take a
// third of the memory for open tables. That is early, because the files that exist keep their blocks until they are compacted.
constexpr uint64_t block_bytes_for(uint64_t store_bytes, uint64_t open_table_bytes) {
  constexpr uint64_t kIndexBytesPerBlock = 48;  // allowing for blocks that compress to two thirds
  constexpr uint64_t kBlockBytesMax = 32768;
  uint64_t bytes = 4096;
  while (bytes < kBlockBytesMax && store_bytes / bytes * kIndexBytesPerBlock > open_table_bytes / 3) bytes *= 2;
  return bytes;
}

// An upper estimate. The index and the filter usually take 1 to 1.5 % of a table file.
constexpr uint64_t open_table_bytes_for(uint64_t table_file_bytes) { return table_file_bytes / 50; }

constexpr uint64_t key_filter_bytes_for(uint64_t write_buffer_bytes) { return write_buffer_bytes / 4; }

}  // namespace stator::storage
