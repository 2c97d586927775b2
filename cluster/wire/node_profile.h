// NodeProfile: the part of a node's configuration that has to agree with that of the other nodes. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace stator::cluster {

// Larger profiles are malformed.
inline constexpr size_t kProfileEntriesMax = 256;
inline constexpr size_t kProfileTextBytesMax = 4096;

struct NodeProfile {
  // By name. A setting that the node's version does not report is absent, and is not compared.
  std::map<std::string, std::string> settings;
  bool needs_master_key = false;  // it checks signatures or encrypts its data
  // The ids of its master keys. It encrypts with the first.
  std::vector<std::string> master_keys;
  bool operator==(const NodeProfile&) const = default;
};

}  // namespace stator::cluster
