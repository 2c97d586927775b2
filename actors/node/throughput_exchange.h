// ThroughputExchange lets the nodes tell each other what throttled tables have used, so that any of them can use what the others
// leave (cluster/capacity/shared_bucket.h).
#pragma once

#include <chrono>
#include <vector>

#include "actors/metadata/cluster_view.h"
#include "actors/partition/throttle.h"

namespace stator::actors {

class ThroughputExchange {
 public:
  // `view` and `throttle` outlive this.
  ThroughputExchange(ClusterView& view, Throttle& throttle) : view_(view), throttle_(throttle) {}

  // For the ticker's thread.
  void tick(std::chrono::steady_clock::time_point now);
  // For the link's thread.
  void receive(model::NodeId from, std::vector<cluster::LimitUse> uses);

 private:
  ClusterView& view_;
  Throttle& throttle_;
  std::chrono::steady_clock::time_point next_report_;
};

}  // namespace stator::actors
