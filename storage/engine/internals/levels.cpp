// LevelDB's limits for its levels and compactions (levels.h).
#include "storage/engine/internals/levels.h"

#include <algorithm>
#include <optional>

#include "model/text.h"

namespace stator::storage {
namespace {

// Removes the first column from a line of LevelDB's statistics, and returns it if it is a number.
std::optional<uint64_t> take_column(std::string_view& line) {
  line = model::trimmed(line, " ");
  const std::string_view column = line.substr(0, line.find(' '));
  line.remove_prefix(column.size());
  return model::to_number<uint64_t>(column);
}

uint64_t bytes_of_levels(std::span<const TableLevel> levels, size_t first, size_t last = SIZE_MAX) {
  uint64_t bytes = 0;
  for (const TableLevel& level : levels) bytes += level.number >= first && level.number <= last ? level.bytes : 0;
  return bytes;
}

}  // namespace

std::vector<TableLevel> parse_levels(std::string_view stats) {
  std::vector<TableLevel> levels;
  for (std::string_view line : model::split(stats, '\n')) {
    const auto number = take_column(line), files = take_column(line), mebibytes = take_column(line);
    if (number && files && mebibytes) levels.push_back({*number, *files, *mebibytes << 20U});  // Other lines are headings.
  }
  return levels;
}

// The limits are four files at level 0, and 10^L MiB at level L.
bool is_over_size(const TableLevel& level) {
  uint64_t bytes_max = uint64_t{1} << 20U;
  for (size_t i = 0; i < level.number; ++i) bytes_max *= 10;
  return level.number == 0 ? level.files >= 4 : level.bytes > bytes_max;
}

// A compaction takes all of levels 0 and 1, or usually 13 tables of two other levels. LevelDB may widen it to 25.
uint64_t compaction_output_bytes(std::span<const TableLevel> levels, uint64_t table_bytes, uint64_t dead_bytes) {
  constexpr uint64_t kTablesPerCompaction = 25;
  const uint64_t upper = bytes_of_levels(levels, 0, 1), lower = bytes_of_levels(levels, 2);
  uint64_t lower_files = 0;
  for (const TableLevel& level : levels) lower_files += level.number <= 1 ? 0 : level.files;
  // An earlier start may have chosen larger files. Up to twice the size, the usual 13 still fit.
  table_bytes = std::max(table_bytes, lower / std::max<uint64_t>(lower_files, 1) / 2);
  const uint64_t live = upper + lower - std::min(upper + lower, dead_bytes);
  return std::min(live, upper + (kTablesPerCompaction * table_bytes));
}

uint64_t dead_bytes_of_deleted(std::span<const TableLevel> levels, uint64_t deleted_bytes) {
  uint64_t copied = 0;
  for (const TableLevel& level : levels) {
    if (level.number > 0 && is_over_size(level))
      copied = std::max(copied, bytes_of_levels(levels, level.number, level.number + 1));
  }
  return std::min(deleted_bytes, bytes_of_levels(levels, 0) - copied);
}

}  // namespace stator::storage
