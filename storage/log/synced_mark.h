// The mark of how many records of the Raft log's open segment were synced. Without it, a segment that has lost its end would pass
// for one whose last write was torn.
//
// The mark is a small file that is overwritten after each sync, and never synced itself, since that would double the cost of a
// write. So it is exact after the process was killed, and may be older after a power loss. One that is missing, damaged or of
// another segment says nothing. Blocks on the disk.
#pragma once

#include <cstdint>
#include <string>

#include "storage/files/env.h"

namespace stator::storage {

// Errors are ignored, since an older mark is still true.
void write_synced_mark(FileSystem& files, const std::string& path, uint64_t salt, uint32_t records);
// So many records of the segment with this salt were synced, at least.
uint32_t read_synced_mark(FileSystem& files, const std::string& path, uint64_t salt);

}  // namespace stator::storage
