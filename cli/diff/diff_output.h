// What `stator diff` prints for the items that differ. Pure.
#pragma once

#include <cstdint>
#include <string>

namespace stator::cli {

struct DiffOutput {
  std::string lines;  // printable
  uint64_t added = 0, removed = 0, changed = 0;

  // The arguments are canonical JSON (item_pages.h), or empty for an absent item. Adds nothing if the items are equal.
  void add(const std::string& key, const std::string& before, const std::string& after, bool json);
};

}  // namespace stator::cli
