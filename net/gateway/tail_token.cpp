// A token is unpadded base64url of a version byte and four varints for each shard: number, partition, index, ordinal. The origin
// is written as a shard of a partition that no table has (stream, kOriginPartition, since, ended), so that nodes that do not know
// about it accept the token during a rolling upgrade. So is the time of a shard's place, which follows the shard (1,
// kOriginPartition, time, kTimeMark); older nodes take it for an origin, which the real one then replaces.
#include "net/gateway/tail_token.h"

#include <algorithm>
#include <initializer_list>

#include "api/json.h"
#include "api/time_parser.h"
#include "model/text.h"

namespace stator::net {
namespace {

constexpr char kTokenVersion = 1;
constexpr uint64_t kOriginPartition = UINT32_MAX;
constexpr uint64_t kTimeMark = 2;
constexpr uint64_t kTailMicrosMax = 1'000'000'000'000'000'000;

void append_varint(std::string& out, uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}
bool take_varint(std::string_view& in, uint64_t& value) {
  value = 0;
  for (int shift = 0; shift < 64 && !in.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(in.front());
    in.remove_prefix(1);
    value |= uint64_t{byte & 0x7Fu} << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

std::optional<TailStart> decode_tail_token(std::string token) {
  std::ranges::replace(token, '-', '+');
  std::ranges::replace(token, '_', '/');
  token.append((4 - token.size() % 4) % 4, '=');
  if (!api::json::is_base64(token)) return std::nullopt;
  const std::string bytes = api::json::unbase64(token);
  std::string_view rest = bytes;
  if (rest.size() < 2 || rest.front() != kTokenVersion) return std::nullopt;
  rest.remove_prefix(1);
  TailStart start;
  start.kind = TailStart::Kind::kToken;
  std::string shard;
  while (!rest.empty()) {
    uint64_t number = 0, partition = 0, index = 0, ordinal = 0;
    const bool whole = take_varint(rest, number) && take_varint(rest, partition) && take_varint(rest, index) &&
                       take_varint(rest, ordinal) && partition != 0 && ordinal <= UINT32_MAX;
    if (!whole || number >= kTailMicrosMax / 1000) return std::nullopt;
    if (partition != kOriginPartition) {
      shard = model::shard_id(number, model::PartitionId(partition));
      start.places[shard] = {index, static_cast<uint32_t>(ordinal)};
    } else if (ordinal == kTimeMark && !shard.empty() && index < kTailMicrosMax) {
      start.times[shard] = model::Stamp{index};
    } else if (number != 0 && index < kTailMicrosMax) {
      start.origin = {model::Stamp{number * 1000}, model::Stamp{index}, ordinal != 0};
    } else {
      return std::nullopt;
    }
  }
  return start;
}

}  // namespace

std::string encode_tail_token(const TailPlaces& places, const TailOrigin& origin, const TailTimes& times) {
  std::string bytes(1, kTokenVersion);
  const auto append = [&](std::initializer_list<uint64_t> values) {
    for (const uint64_t value : values) append_varint(bytes, value);
  };
  for (const auto& [id, place] : places) {
    const auto name = model::parse_shard_id(id);
    if (!name) continue;
    append({name->number, name->partition.value, place.index, place.ordinal});
    if (const auto time = times.find(id); time != times.end()) append({1, kOriginPartition, time->second.micros, kTimeMark});
  }
  if (origin.stream != model::Stamp{})
    append({origin.stream.micros / 1000, kOriginPartition, origin.since.micros, origin.ended ? 1U : 0U});
  std::string token = api::json::base64(bytes);
  while (token.ends_with('=')) token.pop_back();
  std::ranges::replace(token, '+', '-');
  std::ranges::replace(token, '/', '_');
  return token;
}

std::optional<TailStart> parse_tail_start(std::string_view text, model::Stamp now) {
  TailStart start;
  if (model::equals_ignoring_case(text, "latest")) return start;
  if (model::equals_ignoring_case(text, "trim_horizon")) {
    start.kind = TailStart::Kind::kTrimHorizon;
    return start;
  }
  const auto time = api::parse_time(text, now);
  if (!time) return decode_tail_token(std::string(text));
  start.kind = TailStart::Kind::kTime;
  start.seconds = static_cast<double>(time->micros) / 1e6;
  start.origin.since = *time;
  return start;
}

}  // namespace stator::net
