// ImportWriter: puts items into a table, many at a time. Items with one partition key go the same way, so that of two with the
// same key the later one in the file stays. What the server does not process is sent again. A full queue holds
// up who adds.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "api/imports/item_source.h"
#include "cli/client/server.h"
#include "cli/server_names.h"
#include "client/batch_writer.h"
#include "os/mutex.h"

namespace stator::cli {

class ImportWriter {
 public:
  static constexpr size_t kDefaultConnections = 8;
  // Each of the `connections` has one batch under way. More of them take no more memory: their batches have fewer bytes.
  ImportWriter(const Server& server, std::string table, std::vector<imports::KeyColumn> keys,
               size_t connections = kDefaultConnections);
  ~ImportWriter();

  // `file`: named where the item is refused; outlives this. False: the server is gone, or refuses all: nothing more is written.
  bool add(imports::Record record, std::string_view file = {});
  // Waits for all that was added.
  void finish();

  uint64_t written() const { return batches_.written(); }
  uint64_t deleted() const { return batches_.deleted(); }
  // After finish(): the first items that the server refused, how many it refused, and why nothing more was written; empty: all
  // was.
  std::vector<imports::Problem> refused() const {
    const os::MutexLock lock(mutex_);
    return refused_;
  }
  uint64_t refused_count() const {
    const os::MutexLock lock(mutex_);
    return refused_count_;
  }
  std::string failure() const {
    const os::MutexLock lock(mutex_);
    return failure_;
  }

 private:
  using Entry = BatchWriter::Entry;
  struct Lane {
    os::Mutex mutex;
    std::condition_variable changed;
    std::deque<Entry> waiting GUARDED_BY(mutex);
    size_t bytes GUARDED_BY(mutex) = 0;  // of what is waiting
    bool over GUARDED_BY(mutex) = false;
    std::thread thread;
  };

  bool has_batch(const Lane& lane) const REQUIRES(lane.mutex);
  void run(Lane& lane, const Server& server);
  void refuse(uint64_t line, std::string_view file, const std::string& why);
  void stop(const std::string& why);

  const std::string partition_key_;
  BatchWriter batches_;
  const size_t batch_bytes_;  // of JSON
  std::vector<std::unique_ptr<Lane>> lanes_;
  std::stop_source stop_;
  mutable os::Mutex mutex_;
  std::vector<imports::Problem> refused_ GUARDED_BY(mutex_);
  uint64_t refused_count_ GUARDED_BY(mutex_) = 0;
  std::string failure_ GUARDED_BY(mutex_);
};

}  // namespace stator::cli
