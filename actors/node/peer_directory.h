// PeerDirectory: keeps the link's list of peers, and the cluster file that the next start reads, in line with ClusterMembers.
// Thread-safe.
#pragma once

#include <mutex>

#include "actors/metadata/cluster_view.h"
#include "actors/node/node_storage.h"

namespace stator::actors {

class PeerDirectory {
 public:
  PeerDirectory(ClusterView& view, const NodeStorage& storage) : view_(view), storage_(storage) {}

  // Tells the link whom to dial. Requires that there is a link.
  void update_link();
  // In a new state of group 0 the nodes may be others, or elsewhere. Does not block.
  void follow(const cluster::ClusterState& state);
  // Blocks.
  storage::Result<void> write_file(const storage::ClusterFile& file);

 private:
  ClusterView& view_;
  const NodeStorage& storage_;
  std::mutex link_mutex_;  // of two lists the newer one comes last
  std::mutex file_mutex_;  // the same for the file
};

}  // namespace stator::actors
