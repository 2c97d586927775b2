// RecentRequests: the requests that the gateway has answered since the console last took them, for its charts. The metrics cannot
// serve here: they do not tell a statement that reads from one that writes, and have no latency buckets by table. Any thread;
// counting a request takes one lock.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>

#include "os/mutex.h"

namespace stator::net {

// In seconds. The page adds up the buckets of all nodes, so every version has these.
inline constexpr std::array kLatencyBounds{0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025,
                                           0.05,   0.1,     0.25,   0.5,   1.0,    2.5,   5.0,  10.0};
// Pairs of a table and an operation that are told apart between two calls of take().
inline constexpr size_t kRecentPairsMax = 4'096;

// The first three are successes. Reads and writes are those of items.
enum class RequestClass : uint8_t { kRead, kWrite, kOther, kClientError, kServerError, kThrottled };
inline constexpr size_t kRequestClasses = 6;

struct RequestTally {
  std::array<uint32_t, kRequestClasses> classes{};            // by RequestClass
  std::array<uint32_t, kLatencyBounds.size() + 1> latency{};  // of successes; the last bucket has no bound

  uint64_t requests() const;
};

class RecentRequests {
 public:
  using ByOperation = std::map<std::string_view, RequestTally>;
  struct NameHash {
    using is_transparent = void;
    size_t operator()(std::string_view name) const noexcept { return std::hash<std::string_view>{}(name); }
  };
  struct Tallies {
    RequestTally all;  // its latency is that of reads and writes
    ByOperation operations;
    std::unordered_map<std::string, ByOperation, NameHash, std::equal_to<>> tables;  // by the names that clients gave
    size_t pairs = 0;                                                                // in `tables`
    bool tables_omitted = false;
  };

  // `operation` must outlive this object. `tables` are those that the request names, each once. `seconds` only counts for a
  // success.
  void add(std::string_view operation, RequestClass kind, double seconds, std::span<const std::string_view> tables);
  // Counting begins again at zero.
  Tallies take();

 private:
  RequestTally* find_pair(std::string_view table, std::string_view operation) REQUIRES(mutex_);  // null if there is no room

  os::Mutex mutex_;
  Tallies tallies_ GUARDED_BY(mutex_);
};

}  // namespace stator::net
