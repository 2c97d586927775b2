// WalGroup: the open write-ahead logs of several LevelDBs, which any thread can sync (striped_engine.h says why it has to).
// Going through the databases instead could deadlock, because a write may wait for the thread that asks.
#pragma once

#include <memory>
#include <vector>

#include "leveldb/env.h"
#include "os/mutex.h"

namespace stator::storage {

// Thread-safe. Outlives its logs.
class WalGroup {
 public:
  // Returns the file through which LevelDB is to write to `log`.
  std::unique_ptr<leveldb::WritableFile> add(std::unique_ptr<leveldb::WritableFile> log);
  // Makes durable what was appended to any log before the call. Returns failure().
  leveldb::Status sync();
  // The first failed sync of any log, open or closed. It stays, because a second sync would succeed without writing.
  leveldb::Status failure() const;

 private:
  struct Log;
  class File;
  leveldb::Status sync(Log& log);

  mutable os::Mutex mutex_;  // taken after a log's
  std::vector<std::shared_ptr<Log>> logs_ GUARDED_BY(mutex_);
  leveldb::Status failure_ GUARDED_BY(mutex_);
};

}  // namespace stator::storage
