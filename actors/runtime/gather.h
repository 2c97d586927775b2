// Gather: collects the results of calls that run side by side. Each has a slot of its own, so no lock is needed.
#pragma once

#include <atomic>
#include <cstddef>
#include <type_traits>
#include <utility>
#include <vector>

#include "net/socket/unique_function.h"

namespace stator::actors {

template <class T>
class Gather {
  static_assert(!std::is_same_v<T, bool>, "the elements of std::vector<bool> share their bytes");

 public:
  // `then` runs on the thread that sets the last result. REQUIRES: count > 0.
  Gather(size_t count, net::UniqueFunction<void(std::vector<T>)> then)
      : results_(count), missing_(count), then_(std::move(then)) {}

  // Call it once for each slot, on any thread.
  void set(size_t slot, T result) {
    results_[slot] = std::move(result);
    if (missing_.fetch_sub(1, std::memory_order_acq_rel) == 1) then_(std::move(results_));
  }

 private:
  std::vector<T> results_;
  std::atomic<size_t> missing_;
  net::UniqueFunction<void(std::vector<T>)> then_;
};

}  // namespace stator::actors
