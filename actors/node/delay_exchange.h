// DelayExchange steers this node's background budget by the late requests of all nodes. A job also burdens the nodes that read
// and replicate for it, and its own node may have no clients at all.
#pragma once

#include <chrono>
#include <memory>
#include <utility>

#include "actors/metadata/cluster_view.h"
#include "os/background_budget.h"
#include "os/client_delays.h"

namespace stator::actors {

class DelayExchange {
 public:
  // `view` and `budget` outlive this.
  DelayExchange(ClusterView& view, os::BackgroundBudget& budget, std::shared_ptr<os::ClientDelays> own)
      : view_(view), budget_(budget), own_(std::move(own)) {}

  // For the ticker's thread.
  void tick(std::chrono::steady_clock::time_point now);
  // Any thread.
  void add(model::LateRequests requests);

 private:
  ClusterView& view_;
  os::BackgroundBudget& budget_;
  const std::shared_ptr<os::ClientDelays> own_;
  std::chrono::steady_clock::time_point period_end_;

  os::Mutex mutex_;
  model::LateRequests in_period_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
