// NodeFacts: the disk of each node and its recent crashes, which are kept while the node is down. Thread-safe.
#pragma once

#include <map>
#include <optional>

#include "actors/runtime/clock.h"
#include "cluster/metadata/crash_history.h"
#include "cluster/wire/request_wire.h"
#include "os/mutex.h"

namespace stator::actors {

class NodeFacts {
 public:
  struct Facts {
    std::optional<cluster::DiskUsage> disk;
    cluster::CrashHistory history;
  };

  Facts of(model::NodeId node) const {
    const os::MutexLock lock(mutex_);
    const auto found = nodes_.find(node);
    return found == nodes_.end() ? Facts{} : found->second;
  }

  void record_report(model::NodeId peer, uint64_t boot_epoch, const cluster::Report& complete) {
    const os::MutexLock lock(mutex_);
    nodes_[peer].disk = complete.disk;
    nodes_[peer].history.reported(boot_epoch, complete.running, steady_millis());
  }

  // These are separate because a new node measures its disk before it has an id.
  std::optional<cluster::DiskUsage> own_disk() const {
    const os::MutexLock lock(mutex_);
    return own_disk_;
  }
  void set_own_disk(const std::optional<cluster::DiskUsage>& disk) {
    const os::MutexLock lock(mutex_);
    own_disk_ = disk;
  }

 private:
  mutable os::Mutex mutex_;
  std::map<model::NodeId, Facts> nodes_ GUARDED_BY(mutex_);
  std::optional<cluster::DiskUsage> own_disk_ GUARDED_BY(mutex_);
};

}  // namespace stator::actors
