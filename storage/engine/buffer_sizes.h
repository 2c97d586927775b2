// The sizes that follow from that of a stripe's write buffer. The server's memory plan counts them too. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace stator::storage {

constexpr uint64_t table_file_bytes_for(uint64_t write_buffer_bytes) {
  return std::clamp(write_buffer_bytes / 4, uint64_t{2} << 20U, uint64_t{8} << 20U);
}

// An upper estimate. The index and the filter usually take 1 to 1.5 % of a table file.
constexpr uint64_t open_table_bytes_for(uint64_t table_file_bytes) { return table_file_bytes / 50; }

constexpr uint64_t key_filter_bytes_for(uint64_t write_buffer_bytes) { return write_buffer_bytes / 4; }

}  // namespace stator::storage
