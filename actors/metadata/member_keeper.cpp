// What follows from a change of the cluster's nodes.
#include "actors/metadata/member_keeper.h"

#include <spdlog/spdlog.h>

#include "actors/runtime/clock.h"

namespace stator::actors {

void MemberKeeper::follow() {
  if (view_.alone()) return;
  const ClusterView::StatePtr state = view_.state();
  std::optional<storage::ClusterFile> file = view_.members.file();
  if (!state || !file) return;
  if (is_former_member(state.get(), view_.self()) && !std::exchange(out_, true))
    spdlog::warn("this node was decommissioned and is out of the cluster: stop it");
  std::vector<model::NodeIdentity> members = view_.members.all(state.get());
  view_.peers.forget_former_members(*state);
  dial(members, *state);
  if (members != file->members) {
    file->members = std::move(members);
    view_.members.replace(std::move(*file));
    file_outdated_ = true;
  }
  write_file();
}

void MemberKeeper::watch_silence() {
  follow();
  if (const ClusterView::StatePtr state = view_.state()) view_.peers.note_silence(*state, view_.self(), steady_millis());
}

// The address that a peer gave last counts, since group 0 may learn of it only through this node.
void MemberKeeper::dial(const std::vector<model::NodeIdentity>& members, const cluster::ClusterState& state) {
  std::vector<net::LinkPeer> peers;
  const auto add = [&peers](model::NodeId node, const std::string& address) {
    if (const auto parsed = net::parse_link_address(address); parsed.ok()) peers.push_back({node, *parsed});
  };
  const auto known = view_.peers.snapshot();
  for (const model::NodeIdentity& member : members) {
    const std::string& given = known->of(member.id).address;
    if (member.id != view_.self()) add(member.id, given.empty() ? member.link_address : given);
  }
  for (const auto& [id, peer] : *known) {
    if (!peer.address.empty() && is_newcomer(&state, id)) add(id, peer.address);
  }
  if (view_.take_reconnect_request()) {
    dialled_.clear();
    view_.link()->set_peers({});
  }
  if (std::exchange(dialled_, peers) != peers) view_.link()->set_peers(std::move(peers));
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
