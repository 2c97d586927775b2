// What the sizes of a LevelDB's levels say about its next compactions. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace stator::storage {

// The table files of one level. LevelDB rounds their size to MiB.
struct TableLevel {
  size_t number = 0;
  uint64_t files = 0;
  uint64_t bytes = 0;
};

// Reads the property "leveldb.stats", which lists the levels that have had files.
std::vector<TableLevel> parse_levels(std::string_view stats);

// Whether LevelDB compacts the level as soon as it is allowed to.
bool is_over_size(const TableLevel& level);

// The most that any one compaction writes. `table_bytes` is the size of new files, and `dead_bytes` is what it would drop.
uint64_t compaction_output_bytes(std::span<const TableLevel> levels, uint64_t table_bytes, uint64_t dead_bytes);

// Returns how much of `deleted_bytes` can be counted as dead. A compaction drops a deleted row only together with its deletion
// marker. The markers come from above, but a level that is over its size is compacted before they arrive.
uint64_t dead_bytes_of_deleted(std::span<const TableLevel> levels, uint64_t deleted_bytes);

}  // namespace stator::storage
