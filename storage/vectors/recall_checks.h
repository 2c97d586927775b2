// Chooses the searches of a graph that are compared with an exact search, and learns from them how much to widen the others.
// The graph's own measurement (search_breadth.h) cannot tell that, because it knows neither the queries nor their filters.
//
// Each kind of query is sampled and widened separately, so that a rare kind neither hides behind a common one nor slows it down.
// Thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <random>

#include "os/mutex.h"

namespace stator::storage {

class RecallChecks {
 public:
  // A search that is to double its breadth so many times is exact instead.
  static constexpr size_t kExact = 12;
  // For each number of doublings, the share of the true results that a search misses.
  using Misses = std::array<double, kExact + 1>;

  struct Query {
    double remoteness = 0;  // see VectorGraph::remoteness()
    bool filtered = false;
  };
  struct Plan {
    size_t doublings = 0;
    bool checks = false;
    uint64_t unchecked = 0;  // if it checks: the searches of its kind since the previous check
  };

  // An exact search would compare so many `vectors`. If the plan is to check, the caller reports the result with record().
  Plan plan(const Query& query, uint64_t vectors);
  void record(const Query& query, const Misses& misses);
  // Begins to learn again, because the graph has changed much.
  void restart();

 private:
  struct Kind {
    Misses misses{};  // moving averages
    size_t doublings = 0;
    uint64_t checks = 0;
    uint64_t unchecked = 0;
    uint64_t gap = 0;            // the value of `unchecked` at which the next check is due
    uint64_t urgent_checks = 0;  // these do not wait for the gap
  };
  static constexpr auto kRemotenessLimits = std::to_array<double>({1.5, 4});

  Kind& kind_of(const Query& query) REQUIRES(mutex_);

  os::Mutex mutex_;
  std::array<Kind, 2 * (kRemotenessLimits.size() + 1)> kinds_ GUARDED_BY(mutex_);
  std::minstd_rand random_ GUARDED_BY(mutex_);
};

}  // namespace stator::storage
