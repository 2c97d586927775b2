// MemberKeeper: the metadata actor's record of the cluster's members. It follows group 0's state and the peers' addresses,
// publishes the members (cluster_members.h), tells the link whom to dial, and rewrites the cluster file for the next start.
#pragma once

#include <utility>
#include <vector>

#include "actors/metadata/cluster_view.h"
#include "actors/runtime/continuations.h"
#include "storage/engine/reader_pool.h"
#include "storage/store.h"

namespace stator::actors {

class MemberKeeper {
 public:
  // All references outlive the readers' jobs.
  MemberKeeper(ClusterView& view, storage::DataFolder& folder, storage::ReaderPool& readers, PostContinuation post)
      : view_(view), folder_(folder), readers_(readers), actor_(std::move(post)) {}

  // The state or the addresses may have changed.
  void follow();
  // Notes which nodes nobody reaches. Every node does so, since any of them may lead group 0 next.
  void watch_silence();

 private:
  void dial(const std::vector<model::NodeIdentity>& members, const cluster::ClusterState& state);
  void write_file();

  ClusterView& view_;
  storage::DataFolder& folder_;
  storage::ReaderPool& readers_;
  const Continuations actor_;
  std::vector<net::LinkPeer> dialled_;
  bool file_outdated_ = false;
  bool writing_ = false;  // one write at a time, so that the newest comes last
  bool out_ = false;      // this node was decommissioned
};

}  // namespace stator::actors
