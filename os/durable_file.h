// Replaces files, or appends to them, so that the result survives a power cut. Blocking; any thread or process. The store's own
// files use storage/files/durable_file.h instead, because they pass through encryption and the simulated disk.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>
#include <system_error>

#include "os/descriptor.h"

namespace stator::os {

inline constexpr mode_t kOwnerOnlyMode = 0600;
inline constexpr mode_t kUsualFileMode = 0666;  // the umask applies

// Continues after partial and interrupted writes.
std::error_code write_all(int descriptor, std::string_view bytes);

// A file that takes the place of `path` once it is complete. Until then it has no name, so even SIGKILL leaves nothing behind.
// On a file system without unnamed files, such as NFS, it is at unfinished_path(), where the next attempt replaces it.
class FileReplacement {
 public:
  explicit FileReplacement(std::string path);
  ~FileReplacement();
  FileReplacement(const FileReplacement&) = delete;
  FileReplacement& operator=(const FileReplacement&) = delete;

  std::error_code open(mode_t mode);
  // REQUIRES: open() has succeeded. The file stays open.
  std::error_code commit();

  int descriptor() const { return file_.get(); }
  std::string unfinished_path() const { return path_ + ".unfinished"; }

 private:
  std::error_code rename_into_place() const;
  bool is_at_unfinished_path() const;

  const std::string path_;
  Descriptor file_;
  bool unnamed_ = false;
};

std::error_code replace_file(const std::string& path, std::string_view contents, mode_t mode = kUsualFileMode);

// Appends `line` and a line break, and creates the file if necessary. Concurrent writers do not mix their lines. A pipe or a
// terminal is only written to.
std::error_code append_line_durably(const std::string& path, std::string_view line);

}  // namespace stator::os
