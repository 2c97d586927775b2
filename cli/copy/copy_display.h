// CopyDisplay: the lines that long commands such as `stator copy` print on standard output, and their progress bar. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cli/data/progress_bar.h"
#include "os/mutex.h"

namespace stator::cli {

class CopyDisplay {
 public:
  void print(const std::string& line);
  // Prints text that is printable already. Returns false if the output cannot be written.
  bool write(const std::string& lines);

  // Returns the counter of items that the bar shows. `total` may be an estimate. `suffix` gives the text behind that
  // count, on the thread that draws.
  std::atomic<uint64_t>& begin_bar(const std::string& table, uint64_t done, uint64_t total,
                                   std::function<std::string()> suffix = nullptr);
  void draw_bar();
  void end_bar();

 private:
  os::Mutex mutex_;
  std::optional<ProgressBar> bar_ GUARDED_BY(mutex_);
  std::string table_ GUARDED_BY(mutex_);
  std::function<std::string()> suffix_ GUARDED_BY(mutex_);
  std::atomic<uint64_t> done_ = 0;
};

}  // namespace stator::cli
