// FileWatch: notices that files were replaced or written, so that certificates and tokens are renewed without a restart. Any
// thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "os/mutex.h"

namespace stator::net {

class FileWatch {
 public:
  // What is there now counts as seen.
  explicit FileWatch(std::vector<std::string> paths);

  // Whether one of them is another file, or was written, since this was last true. Looks once a second at most.
  bool changed();

 private:
  struct Seen {
    uint64_t inode = 0;
    int64_t size = -1;
    int64_t modified_ns = 0;
    bool operator==(const Seen&) const = default;
  };
  std::vector<Seen> look() const;

  const std::vector<std::string> paths_;
  os::Mutex mutex_;
  std::vector<Seen> seen_ GUARDED_BY(mutex_);
  std::chrono::steady_clock::time_point look_at_ GUARDED_BY(mutex_);
};

}  // namespace stator::net
