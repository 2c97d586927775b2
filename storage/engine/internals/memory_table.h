// Writes a LevelDB's memory table to a table file, and starts no compaction.
//
// CompactRange() would also flush, but it waits for a turn of the background thread afterwards. LevelDB may use that turn for a
// compaction that was being held back, for example because the disk has no room for it.
#pragma once

#include "leveldb/db.h"
#include "storage/files/env.h"

namespace stator::storage {

// `env` is that of `database`. A failure is reported by the next write.
inline void flush_memory_table(leveldb::DB& database, DatabaseEnv& env) {
  // A write without a batch begins a new memory table and a new log. The old log is removed once its rows are in a table file.
  if (database.Write({}, nullptr).ok()) env.await_removal_of_previous_log();
}

}  // namespace stator::storage
