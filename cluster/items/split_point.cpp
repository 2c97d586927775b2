// Boundaries between item collections.
#include "cluster/items/split_point.h"

#include <algorithm>
#include <cmath>

namespace stator::cluster {
namespace {

using Hash = unsigned __int128;

Hash hash_of(std::string_view key) {
  Hash hash = 0;
  for (size_t i = 0; i < model::kHashSize; ++i) hash = hash << 8 | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0);
  return hash;
}

std::string bytes_of(Hash hash) {
  std::string bytes(model::kHashSize, '\0');
  for (size_t i = model::kHashSize; i-- > 0; hash >>= 8) bytes[i] = static_cast<char>(hash & 0xff);
  return bytes;
}

}  // namespace

std::optional<std::string> split_point(const SpreadItems& items, bool within_collections) {
  std::string begin = items.middle.substr(0, model::kHashSize);
  if (items.first < begin) return begin;
  std::string end = model::prefix_end(begin);
  if (!end.empty() && items.last >= end) return end;
  if (within_collections && items.first < items.middle) return items.middle;
  return std::nullopt;
}

std::optional<std::string> middle_of(const model::KeyRange& range) {
  const Hash from = hash_of(range.from);
  const Hash width = hash_of(range.to) - from;  // modulo 2^128: an empty `to` is the end of all hashes
  const Hash half = width == 0 ? Hash{1} << 127 : width / 2;
  std::string middle = bytes_of(from + half);
  if (middle <= range.from || !range.contains(middle)) return std::nullopt;
  return middle;
}

double share_of_hashes(const model::KeyRange& range) {
  return std::ldexp(static_cast<double>((range.to.empty() ? ~Hash{0} : hash_of(range.to)) - hash_of(range.from)), -128);
}

std::string key_between(std::string_view low, std::string_view high) {
  const auto common = static_cast<size_t>(std::ranges::mismatch(low, high).in1 - low.begin());
  const unsigned below = common < low.size() ? static_cast<uint8_t>(low[common]) : 0;
  return std::string(high.substr(0, common)) + static_cast<char>((below + static_cast<uint8_t>(high[common]) + 1) / 2);
}

}  // namespace stator::cluster
