// How many candidates a search of a graph keeps. What it takes to find the true neighbours depends on the data, and DynamoDB's
// API has no setting for it. So a graph measures it: now and then it searches for one of its vectors as if it did not have it,
// and compares the result with an exact search. One thread measures; any may call the const functions.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cmath>
#include <cstddef>
#include <cstdint>

namespace stator::storage {

class SearchBreadth {
 public:
  static constexpr size_t kNeighbors = 10;

  // Whether a search of a graph takes less time than computing the distances of `vectors`. A narrow one is quick anyway, so only
  // distances are counted. A broad one mostly waits for memory, which an exact search reads in sequence.
  static bool is_cheaper(double breadth, double vectors) {
    return (breadth + kWaitsPerDistance * std::max(breadth - kNarrowMax, 0.0)) * kDistancesPerCandidate < vectors;
  }

  // At this breadth, a query that is like the data is expected to find 99 % of the nearest `count`.
  double to_find(size_t count) const {
    const double neighbors = static_cast<double>(std::max(count, kNeighbors));
    return breadth_ * std::sqrt(neighbors / kNeighbors) + neighbors - kNeighbors;
  }

  // `search` takes a breadth, and returns how many of a sample's kNeighbors nearest nodes it finds.
  template <class Search>
  void measure(Search search) {
    size_t found = 0;
    for (size_t i = 0; i < kBreadths.size(); ++i) {
      if (found < kNeighbors) found = std::min<size_t>(search(kBreadths[i]), kNeighbors);
      // One outlier may count no more than the limit, or it alone would make all searches exact.
      missed_[i] += (std::min(1 - static_cast<double>(found) / kNeighbors, 0.5) - missed_[i]) * kWeight;
    }
    breadth_ = kBreadths[std::ranges::find_if(missed_, [](double missed) { return missed <= kMissedMax; }) - missed_.begin()];
  }

  uint32_t save() const { return breadth_; }
  void restore(uint32_t saved) {
    breadth_ = std::max(saved, kBreadths.front());
    for (size_t i = 0; kBreadths[i] < saved; ++i) missed_[i] = 2 * kMissedMax;
  }

 private:
  static constexpr double kDistancesPerCandidate = 12;
  static constexpr double kWaitsPerDistance = 3;
  static constexpr double kNarrowMax = 200;
  static constexpr double kMissedMax = 0.012;
  static constexpr double kWeight = 1.0 / 64;  // of one measurement in the average
  // The last stands for an exact search.
  static constexpr auto kBreadths =
      std::to_array<uint32_t>({24, 32, 45, 64, 90, 140, 220, 350, 600, 1000, 2000, 4000, 8000, UINT32_MAX});

  std::atomic<uint32_t> breadth_ = kBreadths.front();
  std::array<double, kBreadths.size()> missed_{};  // for each breadth, the moving average of the share that was not found
};

}  // namespace stator::storage
