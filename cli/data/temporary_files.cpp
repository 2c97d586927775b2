// A thread takes the signals, since a handler may not walk folders and the main thread may be blocked in a write.
#include "cli/data/temporary_files.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

namespace stator::cli {

TemporaryFiles::TemporaryFiles() {
  sigemptyset(&signals_);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction action{};
    sigaction(number, nullptr, &action);
    if (action.sa_handler != SIG_IGN) sigaddset(&signals_, number);  // nohup must keep working
  }
  pthread_sigmask(SIG_BLOCK, &signals_, &previous_mask_);
  watcher_ = std::thread([this] { await_signal(); });
}

TemporaryFiles::~TemporaryFiles() {
  ending_ = true;
  watcher_.join();
  const os::MutexLock lock(mutex_);
  remove_all();
  pthread_sigmask(SIG_SETMASK, &previous_mask_, nullptr);
}

model::Result<std::string, std::string> TemporaryFiles::make_folder() {
  const os::MutexLock lock(mutex_);
  std::error_code error;
  std::string path = std::filesystem::temp_directory_path(error) / "stator-restore-XXXXXX";
  if (error || ::mkdtemp(path.data()) == nullptr)
    return model::Failure("cannot create a folder in TMPDIR: " + (error ? error.message() : std::strerror(errno)));
  paths_.push_back(path);
  return path;
}

void TemporaryFiles::add(const std::string& path) {
  std::error_code unknown;
  const os::MutexLock lock(mutex_);
  if (!std::filesystem::is_directory(path, unknown)) paths_.push_back(path);
}

void TemporaryFiles::await_signal() {
  constexpr timespec kPollInterval{0, 20'000'000};
  while (!ending_) {
    const int number = sigtimedwait(&signals_, nullptr, &kPollInterval);
    if (number < 0) continue;
    const os::MutexLock lock(mutex_);
    remove_all();
    pthread_sigmask(SIG_UNBLOCK, &signals_, nullptr);
    (void)std::raise(number);
    std::_Exit(128 + number);  // the first process of a container ignores the signal
  }
}

void TemporaryFiles::remove_all() {
  constexpr int kAttemptsMax = 10;  // other threads may still add and delete files
  for (const std::string& path : paths_) {
    for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
      std::error_code error;
      std::filesystem::remove_all(path, error);
      if (!error) break;
    }
  }
}

}  // namespace stator::cli
