// Where a live tail (live_tail.h) starts, and the token with which a client resumes it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "api/operations/shared/stream_request.h"

namespace stator::net {

using TailPlaces = std::map<std::string, api::StreamPlace>;  // by shard id
using TailTimes = std::map<std::string, model::Stamp>;       // api::ShardIterator::made of those places, if it is known

// What a token says beside its places.
struct TailOrigin {
  model::Stamp stream;  // model::Stream::created; 0: the table's latest stream
  model::Stamp since;   // shards without a place are read from this time on; 0: from their first record
  bool ended = false;   // the client has all of the stream
  bool operator==(const TailOrigin&) const = default;
};

// "latest" or "trim_horizon" in any case, a time (api/time_parser.h), or a token.
struct TailStart {
  enum class Kind : uint8_t { kLatest, kTrimHorizon, kTime, kToken };
  Kind kind = Kind::kLatest;
  double seconds = 0;  // kTime
  TailPlaces places;   // kToken
  TailTimes times;
  TailOrigin origin;
};
// Without `now`, an age such as "5m" is refused.
std::optional<TailStart> parse_tail_start(std::string_view text, model::Stamp now = {});
std::string encode_tail_token(const TailPlaces& places, const TailOrigin& origin = {}, const TailTimes& times = {});

}  // namespace stator::net
