// ChangedKeys: the items that have been written since a snapshot's position, and that its scan has not reached. Keys are those of
// model/key.h, which sort in the order of a Scan. When memory is short it forgets the highest ones, and knows nothing from there
// on. Pure.
//
//   done with ──┤ floor ── known ──┤ horizon ── unknown
#pragma once

#include <cstddef>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "model/assert.h"

namespace stator::consumers {

class ChangedKeys {
 public:
  explicit ChangedKeys(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Notes a write. Returns true if it is the first one of a known key.
  bool add(const std::string& key) {
    if (key < floor_ || !knows(key) || !keys_.insert(key).second) return false;
    bytes_ += cost(key);
    while (bytes_ > bytes_max_ && keys_.size() > 1) {
      horizon_ = std::move(keys_.extract(std::prev(keys_.end())).value());
      bytes_ -= cost(*horizon_);
    }
    return knows(key);
  }

  bool knows(const std::string& key) const { return !horizon_ || key < *horizon_; }
  bool knows_all() const { return !horizon_; }

  // The scan has reached this key. Returns whether it has been written. REQUIRES: knows(key).
  bool pass(const std::string& key) {
    STATOR_ASSERT(knows(key), "the scan waits at the horizon");
    const bool changed = keys_.contains(key);
    floor_ = key + '\0';
    for (; !keys_.empty() && *keys_.begin() < floor_; keys_.erase(keys_.begin())) bytes_ -= cost(*keys_.begin());
    return changed;
  }

  // The scan has reached the horizon. All writes have to be added again. REQUIRES: !knows_all().
  void pass_horizon() {
    STATOR_ASSERT(horizon_.has_value(), "there is a horizon");
    floor_ = std::move(*horizon_);
    horizon_.reset();
    keys_.clear();
    bytes_ = 0;
  }

 private:
  static size_t cost(const std::string& key) {
    constexpr size_t kNodeBytes = 96;
    return key.size() + kNodeBytes;
  }

  size_t bytes_max_;
  size_t bytes_ = 0;
  std::string floor_;  // the lowest key that is not done with
  std::optional<std::string> horizon_;
  std::set<std::string> keys_;
};

}  // namespace stator::consumers
