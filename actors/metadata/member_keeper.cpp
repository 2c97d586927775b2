// What follows from a change of the cluster's nodes.
#include "actors/metadata/member_keeper.h"

#include <spdlog/spdlog.h>

#include "actors/runtime/clock.h"

namespace stator::actors {

void MemberKeeper::follow() {
  if (view_.alone()) return;
  follow_connections();
  const ClusterView::StatePtr state = view_.state();
  std::optional<storage::ClusterFile> file = view_.members.file();
  if (!state || !file) return;
  if (is_former_member(state.get(), view_.self()) && !std::exchange(out_, true))
    spdlog::warn("this node was decommissioned and is out of the cluster: stop it");
  std::vector<model::NodeIdentity> members = view_.members.all(state.get());
  dial(members, state.get());
  if (members != file->members) {
    file->members = std::move(members);
    view_.members.file_.set(std::move(file));
    file_outdated_ = true;
  }
  write_file();
}

void MemberKeeper::watch_silence() {
  follow();
  if (const ClusterView::StatePtr state = view_.state()) health_.look(*state, view_.self(), steady_millis());
  view_.members.health_.set(health_);
}

void MemberKeeper::follow_connections() {
  using Peer = PeerConnections::Peer;
  const auto before = std::exchange(connections_, view_.connections.snapshot());
  if (before == connections_) return;
  const auto changed = [this](model::NodeId node, const Peer*, const Peer* peer) {
    if (peer == nullptr) return health_.lost(node);
    health_.up(node, peer->since_millis);
    health_.reported(node, peer->unfit_to_lead, peer->reaches);
  };
  model::SharedMap<model::NodeId, Peer>::differences(before->up, connections_->up, changed);
  view_.members.health_.set(health_);
}

// The address that a peer gave last counts, since group 0 may learn of it only through this node.
void MemberKeeper::dial(const std::vector<model::NodeIdentity>& members, const cluster::ClusterState* state) {
  std::vector<net::LinkPeer> peers;
  const auto add = [&peers](model::NodeId node, const std::string& address) {
    if (const auto parsed = net::parse_link_address(address); parsed.ok()) peers.push_back({node, *parsed});
  };
  for (const model::NodeIdentity& member : members) {
    const std::string* given = connections_->addresses.get(member.id);
    if (member.id != view_.self()) add(member.id, given != nullptr ? *given : member.link_address);
  }
  for (const auto& [node, address] : connections_->addresses) {
    if (is_newcomer(state, node)) add(node, address);
    // Each time, because its last heartbeats may arrive after it has left.
    if (is_former_member(state, node)) view_.clock.forget(node);
  }
  if (view_.verdicts.reconnect.exchange(false)) {
    dialled_.clear();
    view_.link.load()->set_peers({});
  }
  if (std::exchange(dialled_, peers) != peers) view_.link.load()->set_peers(std::move(peers));
}

void MemberKeeper::write_file() {
  if (!file_outdated_ || writing_) return;
  auto written = actor_.bind([this] {
    writing_ = false;
    write_file();
  });
  writing_ = readers_.try_submit([&folder = folder_, file = *view_.members.file(), written]() mutable {
    const auto result = storage::write_cluster_file(folder.files(), folder.path(), file);
    if (!result.ok()) spdlog::warn("cannot record the cluster's members: {}", result.error().text());
    written();
  });
  file_outdated_ = !writing_;
}

}  // namespace stator::actors
