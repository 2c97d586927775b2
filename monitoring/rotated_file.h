// RotatedFile: a file of lines that only its owner can read. When PATH is full it becomes PATH.1, that one PATH.2, and so on; the
// oldest is deleted. One thread; calls block.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "model/result.h"

namespace stator::monitoring {

class RotatedFile {
 public:
  // An empty `path` stands for standard error, which is not rotated.
  RotatedFile(std::string path, uint64_t bytes_max, unsigned older_max)
      : path_(std::move(path)), bytes_max_(bytes_max), older_max_(older_max) {}
  ~RotatedFile() { close(); }
  RotatedFile(const RotatedFile&) = delete;
  RotatedFile& operator=(const RotatedFile&) = delete;

  // Opens it unless it is open. A file that was moved or deleted meanwhile is replaced by a new one.
  model::Result<void, std::string> open();
  // Appends all of `lines` or none of them.
  model::Result<void, std::string> append(std::string_view lines, bool sync);

 private:
  model::Result<void, std::string> rotate();
  model::Failure<std::string> failure(std::string_view what) const;
  void close();

  const std::string path_;
  const uint64_t bytes_max_;
  const unsigned older_max_;
  int descriptor_ = -1;
  uint64_t bytes_ = 0;
};

}  // namespace stator::monitoring
