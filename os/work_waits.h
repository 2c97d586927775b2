// WorkWaits lists the background work of a node that cannot go on, each with its cause, for GET /problems. The work owns a
// WorkWait, so its entry ends with it at the latest, and the list is no longer than the work that exists.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "os/mutex.h"

namespace stator::os {

inline constexpr std::string_view kWaitsForRoom = "room on the disk";

// Any thread.
class WorkWaits {
 public:
  struct Entry {
    std::string work;                // "the build of index by-artist of table Music in partition 7"
    std::string cause;               // continues "waits for ": "room on the disk"
    std::string indexed_table = {};  // the table's name, if the work is the build of an index
    std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now();
  };

  std::vector<Entry> entries() const;

 private:
  friend class WorkWait;

  mutable os::Mutex mutex_;
  std::map<uint64_t, Entry> entries_ GUARDED_BY(mutex_);
  uint64_t last_id_ GUARDED_BY(mutex_) = 0;
};

// For one thread at a time.
class WorkWait {
 public:
  // `waits` outlives this. If it is null, nothing is listed.
  explicit WorkWait(WorkWaits* waits) : waits_(waits) {}
  ~WorkWait() { end(); }
  WorkWait(const WorkWait&) = delete;
  WorkWait& operator=(const WorkWait&) = delete;

  // A wait that has already begun takes the new texts, and keeps the time of its beginning.
  void begin(std::string_view work, std::string_view cause, std::string_view indexed_table = {});
  // This costs nothing if the work does not wait.
  void end();
  // An empty cause ends the wait.
  void set(std::string_view work, std::string_view cause) { cause.empty() ? end() : begin(work, cause); }

 private:
  WorkWaits* const waits_;
  uint64_t id_ = 0;  // of its entry; 0 if it has none
};

}  // namespace stator::os
