// RepeatedKeys: counts the items that replace an earlier one of the same import, which usually means that the wrong column is the
// key. Memory is bounded: all items are compared with the first million keys. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/imports/item_source.h"

namespace stator::imports {

class RepeatedKeys {
 public:
  static constexpr size_t kRememberedMax = 1'000'000;  // in 16 MiB

  explicit RepeatedKeys(std::vector<KeyColumn> keys, size_t remembered_max = kRememberedMax)
      : keys_(std::move(keys)), remembered_max_(remembered_max) {}

  // `file` is named in the note unless it is empty.
  void add(const Record& record, std::string_view file = {});
  // Sentences for the user. Empty if all keys are known to differ.
  std::string note() const;
  uint64_t count() const { return repeated_; }

 private:
  // The slot that has this hash, or the free one where it belongs.
  uint64_t& slot_of(uint64_t hash);
  void grow();

  std::vector<KeyColumn> keys_;
  size_t remembered_max_;
  std::vector<uint64_t> slots_;  // a hash table with open addressing, at most half full; 0 marks a free slot
  size_t remembered_ = 0;
  uint64_t forgotten_ = 0;
  uint64_t repeated_ = 0;
  std::string first_repeated_;  // as in "line 5 of a.csv"
};

}  // namespace stator::imports
