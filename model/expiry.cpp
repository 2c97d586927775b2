// When items expire, and the keys of the rows that say so.
#include "model/expiry.h"

#include <limits>

#include "model/byte_order.h"
#include "model/key.h"

namespace stator::model {
namespace {

constexpr size_t kSecondsSize = sizeof(uint32_t);

// Of a positive number, without its fraction; nullopt above `max`.
std::optional<uint32_t> whole_part(const Number& number, uint32_t max) {
  unsigned __int128 value = number.coefficient();
  for (int exponent = number.exponent(); exponent < 0 && value != 0; ++exponent) value /= 10;
  for (int exponent = number.exponent(); exponent > 0 && value <= max; --exponent) value *= 10;
  if (value > max) return std::nullopt;
  return static_cast<uint32_t>(value);
}

}  // namespace

std::optional<uint32_t> expiry_seconds(const TimeToLive& time_to_live, const Item& item) {
  if (!time_to_live.enabled) return std::nullopt;
  const AttributeValue* value = item.find(time_to_live.attribute);
  const Number* number = value ? value->as_n() : nullptr;
  if (!number || number->is_negative()) return std::nullopt;
  const auto seconds = whole_part(*number, std::numeric_limits<uint32_t>::max());
  if (!seconds || *seconds == 0) return std::nullopt;
  return seconds;
}

bool has_expired(uint32_t expiry, Stamp now) {
  const uint64_t seconds = now.micros / 1'000'000;
  return expiry <= seconds && expiry + kExpiredSecondsMax > seconds;
}

uint32_t tombstone_seconds(Stamp stamp) {
  return static_cast<uint32_t>(std::min<uint64_t>((stamp.micros + 999'999) / 1'000'000, UINT32_MAX));
}

bool expires_items(const Table& table) {
  if (!table.time_to_live.enabled || !table.replication) return table.time_to_live.enabled;
  const Replication& replication = *table.replication;
  const auto stays = [](const RegionMember& member) { return member.state != MemberState::kDeleting; };
  const auto lowest = std::ranges::find_if(replication.members, stays);
  return lowest != replication.members.end() && lowest->number == replication.self && !replication.filling;
}

Stamp expiry_clock(const Table& table, Stamp now, Stamp floor) {
  if (!table.global()) return now;
  return expires_items(table) ? std::min(now, floor) : Stamp{};
}

std::string encode_expiry_key(uint32_t seconds, std::string_view item_key) {
  std::string key;
  key.reserve(kSecondsSize + item_key.size());
  append_big_endian(key, seconds);
  key.append(item_key);
  return key;
}

std::optional<ExpiryKey> decode_expiry_key(std::string_view key) {
  if (key.size() < kSecondsSize + kHashSize) return std::nullopt;
  ExpiryKey expiry;
  expiry.seconds = load_big_endian<uint32_t>(key.data());
  expiry.item_key = key.substr(kSecondsSize);
  return expiry;
}

}  // namespace stator::model
