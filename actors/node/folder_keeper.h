// FolderKeeper: measures the disk of the data folder and the tables on it, acts if either is short of space, and records in the
// folder which log format the cluster writes (storage/files/needed_build.h). Its job belongs to the metadata actor, and does its
// work on a reader thread. It also tells the node's budgets how much memory the vector caches leave unused.
#pragma once

#include <cstdint>
#include <vector>

#include "actors/metadata/cluster_view.h"
#include "actors/node/node_storage.h"
#include "actors/runtime/job.h"
#include "cluster/metadata/copy_margin.h"

namespace stator::actors {

class FolderKeeper {
 public:
  // Both outlive this, and the data folder is open. Measures at once, so that the node's first report has its disk.
  FolderKeeper(ClusterView& view, const NodeStorage& storage);

  std::vector<Job> jobs();

 private:
  void measure_disk();
  void manage_space();
  uint64_t update_copy_margin(bool has_room);
  storage::Result<void> record_format();

  ClusterView& view_;
  const NodeStorage& storage_;
  const bool is_new_;                // the folder had no replicas when the process started
  uint32_t recorded_format_ = 0;     // belongs to the running step
  cluster::CopyMargin copy_margin_;  // likewise
  bool had_limits_ = false;          // likewise
  uint64_t short_steps_ = 0;         // likewise; the steps in a row that found no room for jobs
};

}  // namespace stator::actors
