// LoadBoard: the latest load report of each node, this one included. Thread-safe.
#pragma once

#include <memory>
#include <utility>

#include "cluster/wire/load_report.h"
#include "os/mutex.h"

namespace stator::actors {

class LoadBoard {
 public:
  void set(model::NodeId node, cluster::LoadReport report) {
    auto shared = std::make_shared<const cluster::LoadReport>(std::move(report));
    const os::MutexLock lock(mutex_);
    reports_[node].swap(shared);
  }
  void forget(model::NodeId node) {
    const os::MutexLock lock(mutex_);
    reports_.erase(node);
  }

  // Null if the node is not connected, or has not reported its load.
  std::shared_ptr<const cluster::LoadReport> find(model::NodeId node) const {
    const os::MutexLock lock(mutex_);
    const auto found = reports_.find(node);
    return found == reports_.end() ? nullptr : found->second;
  }
  cluster::LoadReports all() const {
    const os::MutexLock lock(mutex_);
    return reports_;
  }

 private:
  mutable os::Mutex mutex_;
  cluster::LoadReports reports_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
