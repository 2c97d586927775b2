// Keeps the MANIFEST of an open database short. LevelDB appends an edit for each compaction, and begins a new file only when it
// opens the database. Private to storage/.
#pragma once

#include <memory>
#include <string>

#include "storage/files/env.h"

namespace stator::storage {

// Returns the file through which LevelDB writes the new, empty MANIFEST `file`. When the edits have outgrown what they describe,
// a sync replaces the file with their sum, under the same name. REQUIRES: `env` runs on `files`, and both outlive the result.
std::unique_ptr<leveldb::WritableFile> new_manifest_writer(DatabaseEnv& env, const FileSystem& files, std::string path,
                                                           std::unique_ptr<leveldb::WritableFile> file);

}  // namespace stator::storage
