// The probes by which a node of a cluster times its disk, and the mark of a drained node. Their files are in DIR/stores, and
// their contents are never read. Each call blocks; one of each kind at a time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/files/env.h"
#include "storage/files/error.h"

namespace stator::storage {

// Writes a few bytes and syncs them, so that the caller can time a disk that has nothing else to do.
Result<void> probe_disk(FileSystem& files, const std::string& folder);
// Creates a file, writes to it and removes it. Like the storing of items, this needs an inode and a block, but no sync.
Result<void> probe_new_file(FileSystem& files, const std::string& folder);
// Reads random blocks of the databases' table files, until one has probably come from the disk and not from the page cache.
Result<void> probe_reads(FileSystem& files, const std::vector<std::string>& databases, uint64_t seed);

// The change is durable when this returns.
Result<void> set_drain_mark(FileSystem& files, const std::string& folder, bool drained);
bool has_drain_mark(FileSystem& files, const std::string& folder);

}  // namespace stator::storage
