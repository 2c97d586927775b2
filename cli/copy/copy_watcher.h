// CopyWatcher: a thread that draws the progress bar, and cancels the command at SIGINT or SIGTERM, for as long as it exists.
#pragma once

#include <functional>
#include <stop_token>
#include <thread>

#include "cli/copy/copy_display.h"
#include "cli/copy/copy_workers.h"

namespace stator::cli {

class CopyWatcher {
 public:
  // Call it before any other thread starts, because all must inherit the mask.
  static void block_signals();

  // `each_second` runs on the watcher's thread, and may be null.
  CopyWatcher(CopyCancellation& cancellation, CopyDisplay& display, std::function<void()> each_second = nullptr);
  ~CopyWatcher();

 private:
  void watch(const std::stop_token& finished);

  CopyCancellation& cancellation_;
  CopyDisplay& display_;
  const std::function<void()> each_second_;
  std::jthread thread_;  // last, because it uses the others
};

}  // namespace stator::cli
