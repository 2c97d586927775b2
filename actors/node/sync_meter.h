// SyncMeter: how long a sync takes on this node's disk. A busy node is timed by its Raft log, at no cost. An idle one syncs a
// small file instead. For the metadata actor; never blocks, except in stop().
#pragma once

#include <cstdint>
#include <optional>

#include "actors/node/node_storage.h"
#include "actors/runtime/blocking_pool.h"
#include "os/published.h"
#include "storage/log/sync_times.h"

namespace stator::actors {

class SyncMeter {
 public:
  explicit SyncMeter(const NodeStorage& storage) : storage_(storage) {}

  // Empty unless a sync is running or has just ended.
  std::optional<uint32_t> latest_ms() const;
  // For how long the running sync has run; 0 if there is none.
  uint32_t waiting_ms() const;
  // Checks the free space in the background, and starts a probe if the disk has been idle for some seconds or, if `urgent`, for a
  // moment.
  void refresh(bool urgent);
  // Call it before the store closes.
  void stop() { pool_.stop(); }

 private:
  storage::SyncTimes newest_times() const;
  void probe();

  const NodeStorage& storage_;
  os::Published<storage::SyncTimes> probes_;
  bool probe_failed_ = false;  // belongs to the pool's thread
  BlockingPool pool_{"disk-probe", 1};
};

}  // namespace stator::actors
