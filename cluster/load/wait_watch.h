// WaitWatch: turns the time for which a node's queues were backed up into its part of a LoadReport (docs/internals/load.md).
// Pure; one thread at a time.
#pragma once

#include <array>
#include <vector>

#include "cluster/load/load_watch.h"

namespace stator::cluster {

class WaitWatch {
 public:
  // Ends a window of so many seconds. `totals` has the seconds for which each queue has ever been backed up, in a fixed order.
  void add(double seconds, std::vector<double> totals);

  // The share of the time for which work waited, in at least eight of the last ten windows. So a burst or a stall does not count.
  double waiting() const;
  // Waiting has made the node busy within the last day.
  bool has_waited() const { return remembered_seconds_ > 0; }

 private:
  std::vector<double> totals_;
  std::array<double, kSustainedWindows> shares_{};  // of the worst queue in each window, the oldest first
  double remembered_seconds_ = 0;
};

}  // namespace stator::cluster
