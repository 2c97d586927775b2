// CopyMargin: the space that a node withholds from the planner after a copy of a replica ran out of room on it. A replica's size
// is only an estimate. Without the margin, the planner would choose the node again as soon as the partial copy was deleted, and
// copy forever. Pure; times are in milliseconds of a steady clock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "model/ids.h"

namespace stator::cluster {

inline constexpr uint64_t kCopyMarginBytesMin = uint64_t{16} << 20U;
inline constexpr uint64_t kCopyMarginBytesMax = uint64_t{1} << 50U;
// The cause may have gone, so the margin ends this long after the last failure.
inline constexpr int64_t kCopyMarginMillis = 3'600'000;

class CopyMargin {
 public:
  // Records that the disk has no room for the rest of this copy.
  void stalled(model::ReplicaId copy, uint64_t estimated_bytes) {
    // Doubling keeps the number of attempts small, however wrong the estimate is.
    margin_if_abandoned_.try_emplace(copy, std::clamp((2 * bytes_) + estimated_bytes, kCopyMarginBytesMin, kCopyMarginBytesMax));
  }

  // `is_complete` has an entry for each replica that is to stay on the node. Returns the margin in bytes.
  uint64_t update(const std::map<model::ReplicaId, bool>& is_complete, int64_t now) {
    if (now - last_failure_ >= kCopyMarginMillis) bytes_ = 0;
    std::erase_if(margin_if_abandoned_, [&](const auto& copy) {
      if (const auto held = is_complete.find(copy.first); held != is_complete.end()) return held->second;
      bytes_ = std::max(bytes_, copy.second);
      last_failure_ = now;
      return true;
    });
    return bytes_;
  }

 private:
  std::map<model::ReplicaId, uint64_t> margin_if_abandoned_;
  uint64_t bytes_ = 0;
  int64_t last_failure_ = 0;
};

}  // namespace stator::cluster
