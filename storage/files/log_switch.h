// LogSwitch: moves the change from one write-ahead log to the next out of LevelDB's mutex.
//
// LevelDB creates the new log and closes the old one while it holds its mutex, which every read needs. Both wait for the disk,
// and threads that serve many requests or drive Raft read too. So LevelDB gets a log that does not exist yet, and closing one
// only queues that. The queued steps run before the next write to a log and before the next edit of the MANIFEST, which may name
// the new log. LevelDB has released its mutex at both points. Thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "leveldb/env.h"
#include "os/mutex.h"

namespace stator::storage {

// Outlives its logs. Its end closes them, and creates none.
class LogSwitch {
 public:
  using File = std::unique_ptr<leveldb::WritableFile>;
  using Create = std::function<leveldb::Status(File& log)>;

  // Returns the file through which LevelDB writes to the log that `create` will make. Does not wait for the disk.
  File begin(Create create);
  // Runs the queued steps in their order, or waits for the thread that does. Returns the first failed creation, which stays.
  leveldb::Status finish();

 private:
  class Log;
  using Step = std::function<leveldb::Status()>;
  void add(Step step);
  Step take();

  os::Mutex running_;  // held while a step waits for the disk; taken before mutex_
  leveldb::Status failure_ GUARDED_BY(running_);
  os::Mutex mutex_;
  std::deque<Step> steps_ GUARDED_BY(mutex_);  // at most two, since the next switch follows an edit of the MANIFEST
};

}  // namespace stator::storage
