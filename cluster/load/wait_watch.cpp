// Keeps the waits of the last windows, and takes a low quantile of them.
#include "cluster/load/wait_watch.h"

#include <algorithm>
#include <utility>

#include "cluster/load/work_cost.h"
#include "model/assert.h"

namespace stator::cluster {

void WaitWatch::add(double seconds, std::vector<double> totals) {
  STATOR_ASSERT(seconds > 0, "a window takes time");
  constexpr double kWaitMemorySeconds = 24 * 3600;
  double longest = 0;
  for (size_t i = 0; i < totals_.size(); ++i) longest = std::max(longest, totals.at(i) - totals_[i]);
  totals_ = std::move(totals);
  std::shift_left(shares_.begin(), shares_.end(), 1);
  shares_.back() = std::min(longest / seconds, 1.0);
  remembered_seconds_ = waiting() >= kBusyUtilization ? kWaitMemorySeconds : remembered_seconds_ - seconds;
}

double WaitWatch::waiting() const {
  constexpr size_t kIgnoredCalmWindows = 2;
  auto sorted = shares_;
  std::ranges::sort(sorted);
  return sorted[kIgnoredCalmWindows];
}

}  // namespace stator::cluster
