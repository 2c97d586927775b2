// The file has three lines: the format, the build, and a checksum of those two. Later versions may append lines.
#include "storage/files/needed_build.h"

#include <xxhash.h>

#include "model/text.h"
#include "storage/files/durable_file.h"

namespace stator::storage {
namespace {

std::string needed_build_path(const std::string& folder) { return folder + "/stores/NEEDS"; }

std::string needed_build_text(const NeededBuild& needed) {
  const std::string text = std::to_string(needed.log_format) + "\n" + needed.build + "\n";
  return text + std::to_string(XXH3_64bits(text.data(), text.size())) + "\n";
}

}  // namespace

std::optional<NeededBuild> read_needed_build(FileSystem& files, const std::string& folder) {
  std::string text;
  if (!leveldb::ReadFileToString(&files, needed_build_path(folder), &text).ok()) return std::nullopt;
  const auto lines = model::split(text, '\n');
  if (lines.size() < 3) return std::nullopt;
  const NeededBuild needed{model::to_number<uint32_t>(lines[0]).value_or(0), std::string(lines[1])};
  return text.starts_with(needed_build_text(needed)) ? std::optional(needed) : std::nullopt;
}

Result<void> raise_needed_build(FileSystem& files, const std::string& folder, const NeededBuild& needed) {
  const auto recorded = read_needed_build(files, folder);
  if (recorded && recorded->log_format >= needed.log_format) return {};
  return write_durably(files, needed_build_path(folder), needed_build_text(needed));
}

Result<void> check_needed_build(FileSystem& files, const std::string& folder, uint32_t readable_log_format) {
  const auto needed = read_needed_build(files, folder);
  if (!needed || needed->log_format <= readable_log_format) return {};
  return Failure(Error{ErrorCode::kFormat,
                       "The data folder holds log format " + std::to_string(needed->log_format) +
                           ", and this version reads up to " + std::to_string(readable_log_format) + "; run Stator " +
                           needed->build + " or later",
                       folder});
}

}  // namespace stator::storage
