// The two files that a node of a cluster keeps for its health: DIR/stores/PROBE and DIR/stores/DRAINED. The contents of neither
// are ever read. Each call blocks; one at a time.
#pragma once

#include <string>

#include "storage/files/env.h"
#include "storage/files/error.h"

namespace stator::storage {

// Writes a few bytes and syncs them, so that the caller can time a disk that has nothing else to do.
Result<void> probe_disk(FileSystem& files, const std::string& folder);

// The change is durable when this returns.
Result<void> set_drain_mark(FileSystem& files, const std::string& folder, bool drained);
bool has_drain_mark(FileSystem& files, const std::string& folder);

}  // namespace stator::storage
