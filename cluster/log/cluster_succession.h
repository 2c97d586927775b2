// Recovery from a lost majority gives a cluster a new id, so that the old nodes cannot join it. The new id shows which cluster it
// replaces: bytes 0-7 stay, bytes 8-9 count recoveries from a random start, and the rest is new. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

namespace stator::cluster {

inline constexpr size_t kClusterFamilyBytes = 8;

inline uint16_t recovery_count(const std::array<uint8_t, 16>& id) {
  return static_cast<uint16_t>(id[kClusterFamilyBytes] << 8U | id[kClusterFamilyBytes + 1]);
}

inline std::array<uint8_t, 16> successor_id(const std::array<uint8_t, 16>& old_id, std::array<uint8_t, 16> random) {
  std::copy_n(old_id.begin(), kClusterFamilyBytes, random.begin());
  const auto count = static_cast<uint16_t>(recovery_count(old_id) + 1);
  random[kClusterFamilyBytes] = static_cast<uint8_t>(count >> 8U);
  random[kClusterFamilyBytes + 1] = static_cast<uint8_t>(count);
  return random;
}

// Whether the cluster `id` came from `old_id` by one recovery or more.
inline bool succeeds(const std::array<uint8_t, 16>& id, const std::array<uint8_t, 16>& old_id) {
  return std::equal(id.begin(), id.begin() + kClusterFamilyBytes, old_id.begin()) &&
         static_cast<int16_t>(recovery_count(id) - recovery_count(old_id)) > 0;
}

}  // namespace stator::cluster
