// SnapshotPosition: how far a snapshot has come. Its text is the `iterator` of the snapshot's lease. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "model/text.h"

namespace stator::consumers {

struct SnapshotPosition {
  std::string stream;  // the label of the one in which the group's position is fixed; empty: it is not fixed yet
  uint64_t items = 0;  // that are done with
  std::string after;   // the key behind which the scan continues, as JSON; empty: it begins

  std::string text() const { return stream + " " + std::to_string(items) + " " + after; }

  static SnapshotPosition parse(const std::string& text) {
    const size_t first = text.find(' ');
    const size_t second = first == std::string::npos ? first : text.find(' ', first + 1);
    if (second == std::string::npos) return {};
    const auto items = model::to_number<uint64_t>(text.substr(first + 1, second - first - 1));
    return {text.substr(0, first), items.value_or(0) % INT64_MAX, text.substr(second + 1)};
  }
};

}  // namespace stator::consumers
