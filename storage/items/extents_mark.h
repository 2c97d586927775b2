// The mark that says that every trim of a change log was recorded in the log's extent (change_log.h). Without it, files that are
// missing at the beginning of a log count as trimmed.
//
// It is an empty file in items/ with the name of a temporary one. So every start removes it, and only versions that record
// extents create it again. `changes` is the folder of the change logs.
#pragma once

#include <string>

#include "storage/files/env.h"

namespace stator::storage {

inline std::string extents_mark_path(const std::string& changes) {
  return directory_of(changes) + "/items/EXTENTS-RECORDED.dbtmp";
}

// Durable, and needs no free space.
inline leveldb::Status remove_extents_mark(FileSystem& files, const std::string& changes) {
  const std::string path = extents_mark_path(changes);
  const leveldb::Status status = files.RemoveFile(path);
  return status.ok() || status.IsNotFound() ? files.sync_directory(directory_of(path)) : status;
}

}  // namespace stator::storage
