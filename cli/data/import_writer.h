// ImportWriter: puts items into a table, many at a time. Items with one partition key go the same way, so that of two with the
// same key the later one in the file stays. What the server does not process is sent again (retry_policy.h). A full queue holds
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
#include "cli/client/service_client.h"
#include "cli/data/retry_policy.h"
#include "cli/server_names.h"
#include "os/mutex.h"
#include "server/init/batch_writer.h"

namespace stator::cli {

class ImportWriter {
 public:
  using MakeClient = std::function<std::unique_ptr<ServiceClient>()>;
  static constexpr size_t kDefaultConnections = 8;
  // Each of the `connections` has one batch under way. More of them take no more memory: their batches have fewer bytes.
  ImportWriter(const MakeClient& make_client, std::string table, std::vector<imports::KeyColumn> keys,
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
  void run(Lane& lane, ServiceClient& client);
  // Sleeps before another attempt, or stops the writer. `status` is that of HTTP.
  BatchWriter::Next after_failure(const BatchWriter::Attempt& attempt, int status);
  void refuse(uint64_t line, std::string_view file, const std::string& why);
  void stop(const std::string& why);

  const std::string partition_key_;
  BatchWriter batches_;
  const size_t batch_bytes_;  // of JSON
  std::vector<std::unique_ptr<ServiceClient>> clients_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  RetryPolicy retries_;
  std::atomic<uint64_t> done_at_failure_ = 0;  // the items that were written or deleted when a request last failed
  std::atomic<bool> stopped_ = false;
  mutable os::Mutex mutex_;
  std::vector<imports::Problem> refused_ GUARDED_BY(mutex_);
  uint64_t refused_count_ GUARDED_BY(mutex_) = 0;
  std::string failure_ GUARDED_BY(mutex_);
};

}  // namespace stator::cli
