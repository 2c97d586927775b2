// System calls for rotated_file.h.
#include "monitoring/rotated_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <system_error>

#include "os/durable_file.h"

namespace stator::monitoring {

model::Failure<std::string> RotatedFile::failure(std::string_view what) const {
  const std::string cause = std::generic_category().message(errno);
  return model::Failure("cannot " + std::string(what) + " " + (path_.empty() ? "standard error" : path_) + ": " + cause);
}

void RotatedFile::close() {
  if (descriptor_ >= 0) ::close(std::exchange(descriptor_, -1));
}

model::Result<void, std::string> RotatedFile::open() {
  if (path_.empty()) return {};
  struct stat opened{};
  struct stat named{};
  if (descriptor_ >= 0 && ::fstat(descriptor_, &opened) == 0 && ::stat(path_.c_str(), &named) == 0 &&
      opened.st_ino == named.st_ino && opened.st_dev == named.st_dev) {
    bytes_ = static_cast<uint64_t>(opened.st_size);
    return {};
  }
  close();
  descriptor_ = ::open(path_.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, S_IRUSR | S_IWUSR);
  if (descriptor_ < 0) return failure("open");
  if (::fstat(descriptor_, &opened) != 0 || !S_ISREG(opened.st_mode)) {
    close();
    return model::Failure(path_ + " is not a regular file");
  }
  bytes_ = static_cast<uint64_t>(opened.st_size);
  // A crash may have left half a line, which must not swallow the next one.
  char last = '\n';
  if (bytes_ != 0 && ::pread(descriptor_, &last, 1, opened.st_size - 1) == 1 && last != '\n' && !os::write_all(descriptor_, "\n"))
    ++bytes_;
  return {};
}

model::Result<void, std::string> RotatedFile::rotate() {
  const auto numbered = [this](unsigned number) { return number == 0 ? path_ : path_ + "." + std::to_string(number); };
  for (unsigned number = older_max_; number > 0; --number) {
    if (std::rename(numbered(number - 1).c_str(), numbered(number).c_str()) != 0 && errno != ENOENT) return failure("rotate");
  }
  return open();
}

model::Result<void, std::string> RotatedFile::append(std::string_view lines, bool sync) {
  if (path_.empty()) {
    // As one call of stdio, so that no line of the server's log gets in between.
    if (std::fwrite(lines.data(), 1, lines.size(), stderr) != lines.size()) return failure("write to");
    return {};
  }
  if (auto opened = open(); !opened) return opened;
  if (bytes_ != 0 && bytes_ + lines.size() > bytes_max_) {
    if (auto rotated = rotate(); !rotated) return rotated;
  }
  if (!os::write_all(descriptor_, lines) && (!sync || ::fdatasync(descriptor_) == 0)) return {};
  auto failed = failure("write to");
  if (::ftruncate(descriptor_, static_cast<off_t>(bytes_)) != 0) close();  // opening it again ends the partial line
  return failed;
}

}  // namespace stator::monitoring
