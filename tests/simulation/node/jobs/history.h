// History: every write of a run and when it was under way, to tell whether a restored table is a state that the source had.
// Each write has a version of its own, which its items keep in the attribute `v`. A key has one write at a time, belongs to one
// table, and is not written again once it was deleted.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/json.h"

namespace stator::simulated::jobs {

using Micros = int64_t;  // of the true wall clock
inline constexpr Micros kWallSecond = 1'000'000;
inline constexpr Micros kForever = INT64_MAX / 2;
Micros wall_time();

struct Span {
  Micros from = 0;
  Micros to = kForever;
  bool overlaps(const Span& other) const { return from <= other.to && other.from <= to; }
};

using Version = uint64_t;
using State = std::map<std::string, Version>;  // of tables: by key

// Of an item or a key in DynamoDB's JSON. The version of a key is 0.
std::string key_of(const api::json::Value& item);
Version version_of(const api::json::Value& item);

class History {
 public:
  struct Write {
    std::vector<std::string> keys;  // several: a transaction
    bool deletes = false;
    Micros expires = 0;  // 0: never
    Span under_way = {};
  };

  Version begin(Write write);
  void acknowledge(Version version) { writes_[version - 1].under_way.to = wall_time(); }
  const Write& write(Version version) const { return writes_[version - 1]; }
  // The versions of each key, in order.
  const std::map<std::string, std::vector<Version>>& keys() const { return keys_; }

  // Why `state` is not what the keys with these prefixes were at any one moment of the span, with transactions whole; nothing:
  // it is.
  std::optional<std::string> contradiction(const std::vector<std::string>& prefixes, const State& state, Span moment) const;

  Micros clock_error = 0;  // of any node, at most

 private:
  std::vector<Span> moments_of(const std::string& key, Version seen) const;
  std::optional<std::string> torn_transaction(const State& seen) const;

  std::vector<Write> writes_;
  std::map<std::string, std::vector<Version>> keys_;
};

}  // namespace stator::simulated::jobs
