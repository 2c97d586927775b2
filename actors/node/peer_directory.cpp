// The members of the cluster, for the link and on disk.
#include "actors/node/peer_directory.h"

#include <spdlog/spdlog.h>

namespace stator::actors {

void PeerDirectory::update_link() {
  const std::lock_guard lock(link_mutex_);
  view_.link.load()->set_peers(view_.members.to_dial(view_.self(), view_.state()));
}

void PeerDirectory::follow(const cluster::ClusterState& state) {
  if (!state.bootstrapped() || !view_.members.remember(state)) return;
  update_link();
  const bool accepted = storage_.readers->try_submit([this] {
    const std::lock_guard lock(file_mutex_);
    const std::optional<storage::ClusterFile> newest = view_.members.file();
    if (!newest) return;
    storage::DataFolder& folder = storage_.store->folder();
    const auto written = storage::write_cluster_file(folder.files(), folder.path(), *newest);
    if (!written.ok()) spdlog::warn("cannot record the cluster's members: {}", written.error().text());
  });
  if (!accepted) spdlog::debug("the members are remembered with the next change");
}

storage::Result<void> PeerDirectory::write_file(const storage::ClusterFile& file) {
  const std::lock_guard lock(file_mutex_);
  storage::DataFolder& folder = storage_.store->folder();
  return storage::write_cluster_file(folder.files(), folder.path(), file);
}

}  // namespace stator::actors
