// leveldb::Status to storage::Error. Used in storage/ and archive/ only.
#pragma once

#include <string>

#include "leveldb/status.h"
#include "storage/files/error.h"

namespace stator::storage {

// What was stored is wrong, or the disk cannot read it any more; not a process without descriptors, and no missing file.
bool is_damage(const leveldb::Status& status);
// The path of the table file in the folder `database` that a failed read names. Empty if it names none.
std::string table_named_by(const leveldb::Status& status, const std::string& database);
// Whether the file does not exist. LevelDB's file system in memory reports that as an I/O error.
bool is_missing_file(const leveldb::Status& status);
// Whether a listing failed because the path names no folder. After any other failure, files may be missing from it.
bool is_no_folder(const leveldb::Status& status);
// Requires a status that is not OK.
ErrorCode code_of(const leveldb::Status& status);
// "what: LevelDB's own words".
Error to_error(const leveldb::Status& status, const std::string& what, const std::string& path);

}  // namespace stator::storage
