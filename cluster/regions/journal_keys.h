// JournalKeys: which items the newest entries of a journal have written. Pure.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <unordered_map>
#include <utility>

#include "raft/entry.h"

namespace stator::cluster {

inline constexpr size_t kJournalKeysMax = 8192;

class JournalKeys {
 public:
  // It will be told every entry after `start`.
  explicit JournalKeys(raft::Index start = 0) : start_(start) {}

  void add(const std::string& key, raft::Index index) {
    newest_[key] = index;
    order_.emplace_back(key, index);
    if (order_.size() > kJournalKeysMax) forget_through(order_.front().second);
  }

  void forget_through(raft::Index index) {
    for (; !order_.empty() && order_.front().second <= index; order_.pop_front()) {
      start_ = order_.front().second;
      if (const auto found = newest_.find(order_.front().first); found->second == start_) newest_.erase(found);
    }
  }

  // False also if the entries after `index` are no longer all known.
  bool is_unchanged_since(const std::string& key, raft::Index index) const {
    const auto found = newest_.find(key);
    return index >= start_ && (found == newest_.end() || found->second <= index);
  }

 private:
  raft::Index start_;
  std::unordered_map<std::string, raft::Index> newest_;
  std::deque<std::pair<std::string, raft::Index>> order_;
};

}  // namespace stator::cluster
