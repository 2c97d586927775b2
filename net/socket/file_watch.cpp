// stat(), once a second (file_watch.h).
#include "net/socket/file_watch.h"

#include <sys/stat.h>

#include <utility>

namespace stator::net {
namespace {

constexpr auto kLookInterval = std::chrono::seconds(1);

}  // namespace

FileWatch::FileWatch(std::vector<std::string> paths) : paths_(std::move(paths)), seen_(look()) {}

std::vector<FileWatch::Seen> FileWatch::look() const {
  std::vector<Seen> found;
  for (const std::string& path : paths_) {
    struct stat file{};
    Seen& seen = found.emplace_back();
    if (::stat(path.c_str(), &file) != 0) continue;
    seen = {file.st_ino, file.st_size, int64_t{file.st_mtim.tv_sec} * 1'000'000'000 + file.st_mtim.tv_nsec};
  }
  return found;
}

bool FileWatch::changed() {
  const os::MutexLock lock(mutex_);
  const auto now = std::chrono::steady_clock::now();
  if (now < look_at_) return false;
  look_at_ = now + kLookInterval;
  auto found = look();
  if (found == seen_) return false;
  seen_ = std::move(found);
  return true;
}

}  // namespace stator::net
