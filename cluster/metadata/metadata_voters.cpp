// The choice of group 0's voters.
#include "cluster/metadata/metadata_voters.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>

#include "cluster/metadata/fault_tolerance.h"
#include "cluster/metadata/metadata_changes.h"

namespace stator::cluster {
namespace {

class Choice {
 public:
  // `before`: the nodes without the entry's changes.
  Choice(const std::map<model::NodeId, NodeRecord>& before, std::map<model::NodeId, NodeRecord>& nodes, const LiveNodes& live)
      : before_(before), nodes_(nodes), live_(live) {}

  void make(size_t voters_max) {
    size_t members = 0, voters = 0;
    for (auto& [id, node] : nodes_) {
      const bool member = node.phase == NodePhase::kMember;
      node.metadata_voter &= member && !begins(node);
      members += member ? 1 : 0;
      voters += node.metadata_voter ? 1 : 0;
    }
    const size_t wanted = std::min(members, voters_max);
    for (; voters < wanted; ++voters) best_to_vote()->metadata_voter = true;
    for (; voters > wanted; --voters) best_to_stop()->metadata_voter = false;
    // A zone gives one away where it still has as many as the other one afterwards.
    for (NodeRecord* to = best_to_vote(); to && is_live(to->id); to = best_to_vote()) {
      NodeRecord* from = best_to_stop();
      if (in_zone(from->zone) < in_zone(to->zone) + 2) return;
      from->metadata_voter = false;
      to->metadata_voter = true;
    }
  }

  // Higher is better. A node that is down cannot take up a new vote, which would leave an even number of voters.
  auto merit() const {
    VoterSet now, all_up;
    bool attainable = true;
    for (const auto& [id, node] : nodes_) {
      if (!node.metadata_voter) continue;
      all_up.voters = ++now.voters;
      all_up.working.insert(id);
      if (is_live(id) || begins(node)) {
        now.working.insert(id);
      } else {
        attainable &= before_.at(id).metadata_voter;
      }
    }
    const std::vector<std::string> critical = FaultTolerance(nodes_, all_up).critical_zones();
    return std::tuple(now.survives({}), FaultTolerance(nodes_, now).critical_nodes().empty(), attainable, critical.empty(),
                      now.voters % 2 == 1, std::ranges::includes(critical_before(), critical), now.voters);
  }

 private:
  std::vector<std::string> critical_before() const {
    VoterSet all_up;
    for (const auto& [id, node] : before_) {
      if (node.metadata_voter) all_up.working.insert(id);
    }
    all_up.voters = all_up.working.size();
    return FaultTolerance(before_, all_up).critical_zones();
  }
  size_t in_zone(const std::string& zone) const {
    return static_cast<size_t>(std::count_if(
        nodes_.begin(), nodes_.end(), [&](const auto& node) { return node.second.metadata_voter && node.second.zone == zone; }));
  }
  bool is_live(model::NodeId node) const { return !live_ || live_(node); }
  // It has yet to get the log.
  bool begins(const NodeRecord& node) const {
    const auto known = before_.find(node.id);
    return known == before_.end() || known->second.metadata_replica != node.metadata_replica;
  }
  // One that answers, where there is such. Null: every member votes.
  NodeRecord* best_to_vote() {
    NodeRecord* best = nullptr;
    const auto rank = [&](const NodeRecord& node) {
      return std::tuple(!is_live(node.id), in_zone(node.zone), begins(node), node.id);
    };
    for (auto& [id, node] : nodes_) {
      if (node.phase != NodePhase::kMember || node.metadata_voter) continue;
      if (!best || rank(node) < rank(*best)) best = &node;
    }
    return best;
  }
  // REQUIRES: a voter.
  NodeRecord* best_to_stop() {
    NodeRecord* best = nullptr;
    const auto rank = [&](const NodeRecord& node) {
      return std::tuple(in_zone(node.zone), !is_live(node.id), begins(node), node.id);
    };
    for (auto& [id, node] : nodes_) {
      if (node.metadata_voter && (!best || rank(node) > rank(*best))) best = &node;
    }
    return best;
  }

  const std::map<model::NodeId, NodeRecord>& before_;
  std::map<model::NodeId, NodeRecord>& nodes_;
  const LiveNodes& live_;
};

// Three voters in three zones survive the loss of a zone. Four do not, nor do five of which three share a zone.
void add_changed_votes(const ClusterState& before, const ClusterState& after, const LiveNodes& live,
                       std::vector<MetadataChange>& changes) {
  if (after.active_version < kVotersFormatVersion) return;
  std::map<model::NodeId, NodeRecord> with_few = after.nodes, with_many = after.nodes;
  Choice few(before.nodes, with_few, live), many(before.nodes, with_many, live);
  few.make(kReplicasPerPartition);
  many.make(kMetadataVotersMax);
  for (const auto& [id, node] : few.merit() > many.merit() ? with_few : with_many) {
    if (node.metadata_voter != after.nodes.at(id).metadata_voter) changes.push_back(put(node));
  }
}

}  // namespace

std::vector<MetadataChange> better_metadata_voters(const ClusterState& state, const LiveNodes& live) {
  std::vector<MetadataChange> changes;
  const auto is_down = [&](const auto& node) { return node.second.phase == NodePhase::kMember && live && !live(node.first); };
  if (std::ranges::none_of(state.nodes, is_down)) add_changed_votes(state, state, live, changes);
  return changes;
}

void choose_metadata_voters(const ClusterState& state, const LiveNodes& live, std::vector<MetadataChange>& changes) {
  using Kind = MetadataChange::Kind;
  const bool concerned = std::any_of(changes.begin(), changes.end(), [](const MetadataChange& change) {
    return change.kind == Kind::kPutNode || change.kind == Kind::kDeleteNode || change.kind == Kind::kPutCluster;
  });
  if (!concerned) return;
  ClusterState after = state;
  for (const MetadataChange& change : changes) after.apply(change);
  add_changed_votes(state, after, live, changes);
}

}  // namespace stator::cluster
