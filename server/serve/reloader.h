// Reloader: a thread that reloads some settings' files once a second, and remembers which of them cannot be used. Any thread,
// but only one calls start() and stop().
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "model/result.h"
#include "os/mutex.h"
#include "os/published.h"

namespace stator::server {

class Reloader {
 public:
  using Outcome = model::Result<void, std::string>;
  struct Source {
    std::string setting;
    // Must validate first, and change nothing if it fails. `requested`: an operator has asked for this reload.
    std::function<Outcome(bool requested, const std::stop_token& stop)> reload;
  };
  using Task = std::function<void(const std::stop_token& stop)>;
  using Errors = std::map<std::string, std::string>;  // by setting

  // Starts no thread if there are no sources.
  void start(std::vector<Source> sources);
  void stop() { thread_ = {}; }

  void request_reload();
  // Runs `task` on the thread, after a reload. Returns false, and drops it, if the thread is not running or too many tasks wait.
  bool post(Task task);
  Errors errors() const { return *errors_.get(); }

 private:
  void run(const std::vector<Source>& sources, const std::stop_token& stop);
  void reload_all(const std::vector<Source>& sources, bool requested, const std::stop_token& stop);

  os::Published<Errors> errors_;
  os::Mutex mutex_;
  bool running_ GUARDED_BY(mutex_) = false;
  bool requested_ GUARDED_BY(mutex_) = false;
  std::vector<Task> tasks_ GUARDED_BY(mutex_);
  std::condition_variable_any woken_;
  std::jthread thread_;
};

}  // namespace stator::server
