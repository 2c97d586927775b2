// The nodes of a cluster as one of them sees them.
#include "actors/metadata/cluster_members.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "actors/runtime/clock.h"
#include "os/wall_clock.h"

namespace stator::actors {

// What group 0 as it is here does not name yet is dialled too; a peer's word is taken for so many.
constexpr size_t kNewcomersMax = 16;
// A node that starts learns its peers' clocks within this time.
constexpr uint64_t kFirstContactMicros = 10'000'000;

// --- the cluster file
// ------------------------------------------------------------------------------------------------------

std::optional<storage::ClusterFile> ClusterMembers::file() const {
  std::lock_guard lock(mutex_);
  return cluster_file_;
}

bool ClusterMembers::enter(const storage::ClusterFile& file) {
  std::lock_guard lock(mutex_);
  if (cluster_file_) return false;
  cluster_file_ = file;
  return true;
}

void ClusterMembers::leave() {
  std::lock_guard lock(mutex_);
  cluster_file_.reset();
}

bool ClusterMembers::remember(const cluster::ClusterState& state) {
  std::lock_guard lock(mutex_);
  if (!cluster_file_) return false;
  std::vector<model::NodeIdentity> members;
  members.reserve(state.nodes.size());
  for (const auto& [id, node] : state.nodes) members.push_back(node);
  if (members == cluster_file_->members) return false;
  cluster_file_->members = std::move(members);
  return true;
}

std::vector<model::NodeIdentity> ClusterMembers::all(const StatePtr& desired) const {
  if (desired && desired->bootstrapped()) {
    std::vector<model::NodeIdentity> members;
    for (const auto& [id, node] : desired->nodes) members.push_back(node);
    return members;
  }
  std::lock_guard lock(mutex_);
  return cluster_file_ ? cluster_file_->members : std::vector<model::NodeIdentity>{};
}

void ClusterMembers::notice_own_place(const cluster::ClusterState& state, model::NodeId self) {
  if (!state.bootstrapped() || state.find(self) || self >= state.next_node_id()) return;
  std::lock_guard lock(mutex_);
  if (!std::exchange(no_member_, true)) spdlog::warn("this node was decommissioned and is out of the cluster: stop it");
}

bool ClusterMembers::is_out() const {
  std::lock_guard lock(mutex_);
  return no_member_;
}

// --- peers
// -----------------------------------------------------------------------------------------------------------------

std::optional<std::string> ClusterMembers::refuse(const net::LinkIdentity& peer, const StatePtr& desired, bool& moved) {
  std::lock_guard lock(mutex_);
  if (desired && desired->bootstrapped()) {
    const cluster::NodeRecord* record = desired->find(peer.id);
    // Group 0 gave it the cluster's id after what this node has received so far: it may well be the one that has the rest.
    if (!record && !is_newcomer(peer.id, desired)) return "the cluster knows no node " + std::to_string(peer.id.value);
    if (record && std::find(record->retired.begin(), record->retired.end(), peer.incarnation) != record->retired.end())
      return "its data folder was replaced by a newer one; remove it, or give the node the newer folder";
    if (desired->active_version < peer.formats_min || desired->active_version > peer.formats_max) {
      return "it reads formats " + std::to_string(peer.formats_min) + " to " + std::to_string(peer.formats_max) +
             ", and the cluster writes " + std::to_string(desired->active_version);
    }
    moved = listens_at(peer);
  } else if (cluster_file_) {  // group 0 says nothing yet
    for (const model::NodeIdentity& member : cluster_file_->members) {
      if (member.id == peer.id && member.incarnation == peer.incarnation) moved = listens_at(peer);
    }
  }
  return std::nullopt;
}

bool ClusterMembers::up(const net::LinkIdentity& peer) {
  std::lock_guard lock(mutex_);
  peers_up_[peer.id] = peer;
  others_.up(peer.id, steady_millis());
  return listens_at(peer);
}

void ClusterMembers::lost(model::NodeId peer) {
  std::lock_guard lock(mutex_);
  peers_up_.erase(peer);
  others_.lost(peer);
}

// What a peer said of itself last holds, since group 0 may learn of it only through us.
std::vector<net::LinkPeer> ClusterMembers::to_dial(model::NodeId self, const StatePtr& desired) {
  std::vector<net::LinkPeer> peers;
  const std::vector<model::NodeIdentity> members = all(desired);
  std::lock_guard lock(mutex_);
  for (const model::NodeIdentity& member : members) {
    if (member.id == self) continue;
    const auto told = told_addresses_.find(member.id);
    auto parsed = net::parse_link_address(told == told_addresses_.end() ? member.link_address : told->second);
    if (parsed.ok()) peers.push_back({member.id, *parsed});
  }
  std::erase_if(told_addresses_, [&](const auto& told) {
    const bool went = desired && desired->bootstrapped() && !desired->find(told.first) && !is_newcomer(told.first, desired);
    if (went) clocks_.forget(told.first);
    return went;
  });
  for (const auto& [node, address] : told_addresses_) {
    auto parsed = net::parse_link_address(address);
    if (is_newcomer(node, desired) && parsed.ok()) peers.push_back({node, *parsed});
  }
  return peers;
}

std::vector<model::NodeId> ClusterMembers::reached() const {
  std::vector<model::NodeId> reached;
  std::lock_guard lock(mutex_);
  reached.reserve(peers_up_.size());
  for (const auto& [node, identity] : peers_up_) reached.push_back(node);
  return reached;
}

std::map<model::NodeId, net::LinkIdentity> ClusterMembers::peers() const {
  std::lock_guard lock(mutex_);
  return peers_up_;
}

bool ClusterMembers::is_up(model::NodeId peer) const {
  std::lock_guard lock(mutex_);
  return peers_up_.contains(peer);
}

uint64_t ClusterMembers::features(model::NodeId peer) const {
  std::lock_guard lock(mutex_);
  const auto it = peers_up_.find(peer);
  return it == peers_up_.end() ? 0 : it->second.features;
}

bool ClusterMembers::reported(model::NodeId peer, const cluster::Report& report, model::NodeId self) {
  std::lock_guard lock(mutex_);
  const bool before = others_.reaches(peer, self);
  others_.reported(peer, report.clock_astray, report.reaches);
  return !before && others_.reaches(peer, self);
}

cluster::NodeWatch ClusterMembers::watch() const {
  std::lock_guard lock(mutex_);
  return others_;
}

void ClusterMembers::look(const cluster::ClusterState& state, model::NodeId self) {
  std::lock_guard lock(mutex_);
  others_.look(state, self, steady_millis());
}

// A node of this cluster that group 0, as it is here, does not know: its number is above all that there were.
bool ClusterMembers::is_newcomer(model::NodeId node, const StatePtr& desired) const {
  if (!desired || !desired->bootstrapped() || desired->find(node) || node < desired->next_node_id()) return false;
  return told_addresses_.contains(node) || told_addresses_.size() < cluster::kNodesMax + kNewcomersMax;
}

// True where that is new.
bool ClusterMembers::listens_at(const net::LinkIdentity& peer) {
  if (peer.link_address.empty()) return false;
  std::string& told = told_addresses_[peer.id];
  return std::exchange(told, peer.link_address) != peer.link_address;
}

// --- clocks
// ----------------------------------------------------------------------------------------------------------------

void ClusterMembers::record_clock(model::NodeId peer, uint64_t wall_clock_micros) {
  if (!peer || wall_clock_micros == 0) return;
  std::lock_guard lock(mutex_);
  clocks_.heard(peer, static_cast<int64_t>(wall_clock_micros), static_cast<int64_t>(steady_micros()));
  adjust_clock();
}

bool ClusterMembers::set_clock() {
  std::lock_guard lock(mutex_);
  return adjust_clock();
}

std::vector<model::TimeSpan> ClusterMembers::clock_runs() {
  std::lock_guard lock(mutex_);
  adjust_clock();
  return clock_runs_.runs();
}

bool ClusterMembers::adjust_clock() {
  const int64_t steady = static_cast<int64_t>(steady_micros()), wall = static_cast<int64_t>(os::system_clock_micros());
  const int64_t right = clocks_.right_time(wall, steady);
  set_wall_clock(right, steady);
  // A clock that the peers reject right after the start has stamped nothing, so its correction is no jump.
  const std::vector<model::TimeSpan>& runs = clock_runs_.runs();
  if (right != wall && runs.size() == 1 && runs.front().to.micros < runs.front().from.micros + kFirstContactMicros)
    clock_runs_ = {};
  clock_runs_.observe(right, steady);
  return clocks_.astray(wall, steady);
}

}  // namespace stator::actors
