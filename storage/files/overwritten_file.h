// A file on the disk that is written over from its start, which LevelDB's Env does not offer (FileSystem::overwrite_file).
#pragma once

#include <functional>
#include <string>

#include "leveldb/env.h"

namespace stator::storage {

// The file has no buffer: each Append is a system call.
leveldb::Status open_for_overwriting(const std::string& name, leveldb::WritableFile** file);
// Such a file for an open descriptor, which it takes. A failed write is repeated if `retries`, which sees its errno, says so.
leveldb::WritableFile* new_unbuffered_file(const std::string& name, int descriptor, std::function<bool()> retries);
// Makes the next Append write at the start of the file. Returns false if that fails, or if `file` is of another kind.
// REQUIRES: `file` is from FileSystem::overwrite_file(), since LevelDB's own files may lack run-time type information.
bool rewind_overwritten_file(leveldb::WritableFile& file);

}  // namespace stator::storage
