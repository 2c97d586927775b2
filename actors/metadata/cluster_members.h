// ClusterMembers: who belongs to the cluster, as the metadata actor has last published it
// (member_keeper.h). Any thread may read it.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "cluster/metadata/cluster_state.h"
#include "os/published.h"
#include "storage/files/cluster_file.h"

namespace stator::actors {

class ClusterMembers {
 public:
  // The cluster file as it is on disk, or is about to be; nothing while the node belongs to no cluster.
  std::optional<storage::ClusterFile> file() const { return *file_.get(); }

  // By group 0's state, or by the file while that is null or says nothing.
  std::vector<model::NodeIdentity> all(const cluster::ClusterState* state) const {
    if (state == nullptr || !state->bootstrapped()) return file().value_or(storage::ClusterFile{}).members;
    std::vector<model::NodeIdentity> members;
    for (const auto& [id, node] : state->nodes) members.push_back(node);
    return members;
  }

  // Bootstrap provides the first file, and the actor takes over once group 0's replica has started. False if there is one
  // already.
  bool enter(const storage::ClusterFile& first) {
    bool entered = false;
    file_.update([&](std::optional<storage::ClusterFile>& file) {
      entered = !file;
      if (entered) file = first;
    });
    return entered;
  }
  void replace(storage::ClusterFile file) { file_.set(std::move(file)); }
  // The first file could not be written.
  void leave() { file_.set(std::nullopt); }

 private:
  os::Published<std::optional<storage::ClusterFile>> file_;
};

}  // namespace stator::actors
