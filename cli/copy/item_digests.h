// ItemDigests: pairs the items of two scans, which come in different orders. Their keys and digests wait in temporary files that
// have no names, so the memory does not grow with the table. The calls block.
#pragma once

#include <array>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/copy/copy_client.h"

namespace stator::cli {

// Stands for the value of an item. The default stands for an absent item.
struct ItemDigest {
  std::array<char, 15> hash = {};
  bool expired = false;  // its time to live has passed

  static ItemDigest of(std::string_view item, bool expired);
  bool exists() const { return *this != ItemDigest(); }
  bool operator==(const ItemDigest& other) const { return hash == other.hash; }
};

class ItemDigests {
 public:
  using Visit = std::function<CopyResult<>(const std::string& key, const ItemDigest& source, const ItemDigest& target)>;

  // About `pass_bytes` of a file are paired at a time.
  explicit ItemDigests(uint64_t pass_bytes = uint64_t{16} << 20) : pass_bytes_(pass_bytes) {}

  CopyResult<> open(const std::string& folder);
  // Thread-safe.
  CopyResult<> add(bool of_source, std::string_view key, const ItemDigest& digest);
  // Visits each key whose digests differ. REQUIRES: all calls of add() have returned.
  CopyResult<> for_each_difference(const std::stop_token& stop, const Visit& visit);

 private:
  CopyResult<> pair_part(std::FILE* file, uint64_t part, uint64_t parts, const Visit& visit) const;
  model::Failure<std::string> file_failure() const;

  const uint64_t pass_bytes_;
  std::string folder_;
  std::vector<std::unique_ptr<std::FILE, int (*)(std::FILE*)>> files_;
};

}  // namespace stator::cli
