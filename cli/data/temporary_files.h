// TemporaryFiles: deletes a command's temporary files when it ends, also if SIGINT, SIGTERM or SIGHUP ends it. Construct it on
// the main thread before any other thread starts, because they must inherit its signal mask.
#pragma once

#include <atomic>
#include <csignal>
#include <string>
#include <thread>
#include <vector>

#include "model/result.h"
#include "os/mutex.h"

namespace stator::cli {

class TemporaryFiles {
 public:
  TemporaryFiles();
  ~TemporaryFiles();
  TemporaryFiles(const TemporaryFiles&) = delete;
  TemporaryFiles& operator=(const TemporaryFiles&) = delete;

  // Returns a new folder in TMPDIR that only this account can enter.
  model::Result<std::string, std::string> make_folder();
  // Registers a file that the caller may create.
  void add(const std::string& path);

 private:
  void await_signal();
  void remove_all() REQUIRES(mutex_);

  sigset_t signals_{};
  sigset_t previous_mask_{};
  std::atomic<bool> ending_{false};
  os::Mutex mutex_;
  std::vector<std::string> paths_ GUARDED_BY(mutex_);
  std::thread watcher_;
};

}  // namespace stator::cli
