// DIR/stores/NEEDS: the newest log format whose data the store may hold, and a build that reads it. It is checked before the
// store is opened, because a build that met such data would take it for damage. Each call blocks; one at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "storage/files/env.h"
#include "storage/files/error.h"

namespace stator::storage {

struct NeededBuild {
  uint32_t log_format = 0;
  std::string build;
};

// Empty if the file is missing, as in a folder of an earlier release, or damaged. It is then written again.
std::optional<NeededBuild> read_needed_build(FileSystem& files, const std::string& folder);

// Durable when it returns. Does nothing unless the format is newer than the recorded one, so the file names the earliest build.
Result<void> raise_needed_build(FileSystem& files, const std::string& folder, const NeededBuild& needed);

// Fails with kFormat, and names the build, if the folder needs a newer format than `readable_log_format`.
Result<void> check_needed_build(FileSystem& files, const std::string& folder, uint32_t readable_log_format);

}  // namespace stator::storage
