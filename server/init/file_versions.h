// FileVersions: tells whether files or folders have changed, without reading them. The calls block.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

namespace stator::server {

class FileVersions {
 public:
  // Call it before reading the file. The file may be missing.
  void add(const std::string& path);
  bool may_have_changed() const;

 private:
  struct Version {
    std::array<uint64_t, 3> identity{};  // device, inode and size
    int64_t modified_ns = 0;
    int64_t changed_ns = 0;
    bool operator==(const Version&) const = default;
  };
  static Version version_of(const std::string& path);

  std::map<std::string, Version> versions_;
  bool is_doubtful_ = false;
};

}  // namespace stator::server
