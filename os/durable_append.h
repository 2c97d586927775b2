// Appends lines to a user's file so that they survive a power cut. Blocking; any thread or process.
#pragma once

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "os/descriptor.h"

namespace stator::os {

// Whether a crash or a full disk has left a part of a line at the end of the file, which has `size` bytes.
inline bool ends_within_line(const std::string& path, off_t size) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  char last = '\n';
  return size > 0 && ::pread(file.get(), &last, 1, size - 1) == 1 && last != '\n';
}

// Makes the name of an existing file durable.
inline std::error_code sync_folder_of(const std::string& path) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  if (error) return error;
  const Descriptor folder(::open(real.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // Some network file systems cannot sync a folder, and report EINVAL.
  if (folder.get() < 0 || (::fsync(folder.get()) != 0 && errno != EINVAL)) return {errno, std::generic_category()};
  return {};
}

// Appends `line` and a line break, and creates the file if necessary. Concurrent writers do not mix their lines. A pipe or a
// terminal is only written to.
inline std::error_code append_line_durably(const std::string& path, std::string_view line) {
  const auto last_error = [] { return std::error_code(errno, std::generic_category()); };
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666));
  struct stat status{};
  if (file.get() < 0 || ::flock(file.get(), LOCK_EX) != 0 || ::fstat(file.get(), &status) != 0) return last_error();
  const bool regular = S_ISREG(status.st_mode);
  std::string text = regular && ends_within_line(path, status.st_size) ? "\n" : "";
  text.append(line).push_back('\n');
  for (std::string_view rest = text; !rest.empty();) {
    const ssize_t written = ::write(file.get(), rest.data(), rest.size());
    if (written < 0 && errno != EINTR) return last_error();
    if (written > 0) rest.remove_prefix(static_cast<size_t>(written));
  }
  if (!regular) return {};
  return ::fdatasync(file.get()) == 0 ? sync_folder_of(path) : last_error();
}

}  // namespace stator::os
