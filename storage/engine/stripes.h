// Which of a store's item databases, its stripes, has a row (striped_engine.h). This is part of the format on disk.
//
// Rows whose keys begin with an item's hash are spread by its first byte, so an item collection with its index entries is in one
// stripe, and a range of items is a sequence of stripes. All other rows are in stripe 0. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "leveldb/write_batch.h"

namespace stator::storage {

inline constexpr size_t kStripesMax = 8;

// `key` is whole, with space and kind (key_layout.h).
size_t stripe_of(std::string_view key, size_t stripes);

struct StripeRange {
  size_t first = 0;
  size_t last = 0;
};
inline constexpr StripeRange kAllStripes{0, kStripesMax - 1};
// The first and the last stripe that may have rows in [lower, upper). REQUIRES: the range is within one kind of one space.
StripeRange stripes_of(std::string_view lower, std::string_view upper, size_t stripes);

// The folder of a stripe. That of stripe 0 is `path` itself, as in stores that have no others.
std::string stripe_path(const std::string& path, size_t stripe);

// Changes of rows, sorted into a batch for each stripe.
class StripedBatch {
 public:
  explicit StripedBatch(size_t stripes) : parts_(stripes) {}
  void put(std::string_view key, std::string_view value);
  void remove(std::string_view key);
  leveldb::WriteBatch& part(size_t stripe) { return parts_[stripe]; }

 private:
  std::vector<leveldb::WriteBatch> parts_;
};

// The row with which every write to several stripes ends, in each of them. Writes are numbered from 1.
struct WriteMark {
  uint64_t number = 0;
  size_t stripes = 0;
  bool operator==(const WriteMark&) const = default;
};
std::string encode_write_mark(WriteMark mark);
std::optional<WriteMark> decode_write_mark(std::string_view value);
// The number of the mark with which a batch in a write-ahead log ends; nullopt if it has none.
std::optional<uint64_t> write_number_of(std::string_view batch);

}  // namespace stator::storage
