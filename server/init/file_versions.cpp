// Links are followed, as they are when the files are read.
#include "server/init/file_versions.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>

#include "os/wall_clock.h"

namespace stator::server {
namespace {

constexpr int64_t kFileSecondNs = 1'000'000'000;

}  // namespace

FileVersions::Version FileVersions::version_of(const std::string& path) {
  struct stat status = {};
  if (::stat(path.c_str(), &status) != 0) return {};
  const auto nanoseconds = [](const timespec& time) {
    return static_cast<int64_t>(static_cast<uint64_t>(time.tv_sec) * kFileSecondNs + time.tv_nsec);
  };
  return {{status.st_dev, status.st_ino, static_cast<uint64_t>(status.st_size)},
          nanoseconds(status.st_mtim),
          nanoseconds(status.st_ctim)};
}

void FileVersions::add(const std::string& path) {
  const auto now_ns = static_cast<int64_t>(os::system_clock_micros()) * 1'000;
  const Version& version = versions_.emplace(path, version_of(path)).first->second;
  // A second change within one tick of the file system's clock would leave the same timestamp.
  const int64_t tick_ns = version.changed_ns % kFileSecondNs == 0 ? 2 * kFileSecondNs : kFileSecondNs / 100;
  is_doubtful_ = is_doubtful_ || std::abs(now_ns - version.changed_ns) <= tick_ns;
}

bool FileVersions::may_have_changed() const {
  return is_doubtful_ || std::ranges::any_of(versions_, [](const auto& file) { return version_of(file.first) != file.second; });
}

}  // namespace stator::server
