// Disk space that a data folder sets aside for its next start. Opening a store writes tables and logs, so without it a server
// whose disk another program has filled could not start, not even to delete a table. The space belongs to a file of length zero,
// so copies of the folder do not carry it. It works on the real disk only. Any thread; calls block.
#pragma once

#include <cstdint>
#include <string>

#include "storage/files/error.h"

namespace stator::storage {

// Before it deletes anything, a start copies the newest segment of the Raft log and the write-ahead logs, and writes the latter
// into tables too.
uint64_t bytes_rewritten_at_start(const std::string& data_folder, uint64_t write_ahead_bytes);
// Brings the reserve to at least `bytes` and at most twice that, but takes no more than `growth_max` in addition. Does nothing on
// a file system that cannot allocate space in advance.
Result<void> keep_start_reserve(const std::string& data_folder, uint64_t bytes, uint64_t growth_max);
// Whether the folder is known to be on such a file system. ZFS reports success without allocating anything.
bool lacks_start_reserve_support(const std::string& data_folder);
// Frees the reserve unless the disk has enough free space without it. Returns the bytes that it freed.
uint64_t release_start_reserve(const std::string& data_folder);

// A second, small reserve is freed only when an operator discards stream records. By then, another program may have taken the
// first one, and a write that waits for room may be keeping the change logs locked.
Result<void> keep_discard_reserve(const std::string& data_folder, uint64_t growth_max);
// Does nothing if the disk has that much free space anyway.
void release_discard_reserve(const std::string& data_folder);

}  // namespace stator::storage
