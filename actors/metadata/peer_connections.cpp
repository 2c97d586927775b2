// Each change publishes a new snapshot, which shares most of its contents with the last.
#include "actors/metadata/peer_connections.h"

#include <algorithm>

#include "actors/runtime/clock.h"
#include "cluster/metadata/node_ids.h"

namespace stator::actors {

// So many addresses are kept beyond those of the largest cluster, for nodes that this node's state does not name yet.
constexpr size_t kNewcomersMax = 16;

bool is_newcomer(const cluster::ClusterState* state, model::NodeId node) {
  return state != nullptr && state->bootstrapped() && cluster::is_unused_node_id(*state, node);
}

bool is_former_member(const cluster::ClusterState* state, model::NodeId node) {
  return state != nullptr && state->bootstrapped() && !state->find(node) && !cluster::is_unused_node_id(*state, node);
}

std::vector<model::NodeId> PeerConnections::reached() const {
  std::vector<model::NodeId> reached;
  for (const auto now = snapshot(); const auto& [node, peer] : now->up) reached.push_back(node);
  return reached;
}

std::map<model::NodeId, net::LinkIdentity> PeerConnections::peers() const {
  std::map<model::NodeId, net::LinkIdentity> peers;
  for (const auto now = snapshot(); const auto& [node, peer] : now->up) peers.emplace(node, peer.identity);
  return peers;
}

uint64_t PeerConnections::features(model::NodeId peer) const {
  const auto now = snapshot();
  const Peer* found = now->up.get(peer);
  return found == nullptr ? 0 : found->identity.features;
}

bool PeerConnections::any_reports_idle(uint64_t member) const {
  const auto peers = snapshot();
  return std::ranges::any_of(peers->up,
                             [&](const auto& peer) { return std::ranges::binary_search(peer.second.idle_members, member); });
}

bool PeerConnections::all_up_since(const cluster::ClusterState& state, model::NodeId self, int64_t millis) const {
  const auto peers = snapshot();
  return std::ranges::all_of(state.nodes, [&](const auto& node) {
    const Peer* peer = peers->up.get(node.first);
    return node.first == self || (peer && peer->since_millis <= millis && std::ranges::count(peer->reaches, self) != 0);
  });
}

bool PeerConnections::has_room_for(model::NodeId newcomer, const cluster::ClusterState& state) const {
  size_t others = 0;
  for (const auto& [node, address] : current_.addresses) others += node != newcomer && !is_former_member(&state, node);
  return others < cluster::kNodesMax + kNewcomersMax;
}

void PeerConnections::record_address(const net::LinkIdentity& peer) {
  if (!peer.link_address.empty()) current_.addresses.insert_or_assign(peer.id, peer.link_address);
  published_.set(current_);
}

void PeerConnections::up(const net::LinkIdentity& peer) {
  current_.up.insert_or_assign(peer.id, Peer{peer, steady_millis()});
  record_address(peer);
}

void PeerConnections::lost(model::NodeId peer) {
  current_.up.erase(peer);
  published_.set(current_);
}

PeerConnections::News PeerConnections::record_report(model::NodeId peer, const cluster::Report& complete, model::NodeId self) {
  const Peer* before = current_.up.get(peer);
  if (before == nullptr) return {};
  const bool changed = before->unfit_to_lead != complete.clock_astray || before->reaches != complete.reaches ||
                       before->vector_memory_bytes != complete.vector_memory_bytes;
  if (!changed && before->idle_members == complete.idle_members) return {};
  const News news{changed, std::ranges::count(before->reaches, self) == 0 && std::ranges::count(complete.reaches, self) != 0};
  current_.up.insert_or_assign(peer, Peer{before->identity, before->since_millis, complete.clock_astray, complete.reaches,
                                          complete.vector_memory_bytes, complete.idle_members});
  published_.set(current_);
  return news;
}

}  // namespace stator::actors
