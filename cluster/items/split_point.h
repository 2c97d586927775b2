// Where a partition is split (docs/internals/splits.md): between item collections where possible, and then before 16 bytes of
// hash. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/key.h"

namespace stator::cluster {

// Keys of items of a partition: the first, the last, and the one with half of what there is before it.
struct SpreadItems {
  std::string first;
  std::string middle;
  std::string last;
};

// The first key of the new half, so that neither half is without items. nullopt where all of them have one partition key, and
// `within_collections` (the table has no local indexes) does not help.
std::optional<std::string> split_point(const SpreadItems& items, bool within_collections);
// For a partition without items: the middle of the hashes. nullopt where there is none.
std::optional<std::string> middle_of(const model::KeyRange& range);
// From 0 to 1.
double share_of_hashes(const model::KeyRange& range);
// Bytes about halfway between two keys: above `low`, and not above `high`. REQUIRES: low < high.
std::string key_between(std::string_view low, std::string_view high);

}  // namespace stator::cluster
