// The search tries only the emptiest suitable node of each zone, so that it takes about linear time in the partitions.
#include "cluster/metadata/planner/balance_plan.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace stator::cluster {
namespace {

// The mean number of replicas of some nodes.
struct Mean {
  size_t replicas = 0;
  size_t nodes = 0;

  void add(size_t count) {
    replicas += count;
    ++nodes;
  }
  bool is_below(size_t count) const { return replicas < count * nodes; }
  bool lies_between(size_t low, size_t high) const { return low * nodes < replicas && is_below(high); }
};

class Balancer {
 public:
  explicit Balancer(PlanRules& rules) : rules_(rules), state_(rules.state()) {
    size_t fewest = SIZE_MAX;
    double least = std::numeric_limits<double>::max();
    for (const auto& [id, node] : rules.nodes()) {
      fewest = std::min(fewest, node.replicas);
      least = std::min(least, rules.disks().stored_bytes(id));
      if (!rules.sight().of(id).live) continue;
      zone_means_[zone_of(id)].add(node.replicas);
      cluster_mean_.add(node.replicas);
    }
    for (const auto& [id, node] : rules.nodes()) {
      const bool is_large = rules.disks().stored_bytes(id) > least + rules.bytes_per_replica();
      if (node.replicas > fewest + 1 || is_large || rules.disks().overfill(id) > 0) givers_.insert(id);
    }
    find_receivers();
  }

  void plan() {
    if (!rules_.has_active_moves()) {
      Move best;
      for (const auto& [id, partition] : state_.partitions) improve(best, partition);
      if (!make(best)) return;
    }
    for (const auto& [id, partition] : state_.partitions) {
      Move best;
      improve(best, partition);
      make(best);
    }
  }

 private:
  struct Move {
    PlanStep step;
    std::pair<ScoreGain, bool> rank;  // among equal gains, a follower moves rather than a leader
  };

  const std::string& zone_of(model::NodeId node) const { return state_.nodes.at(node).zone; }
  size_t count_of(model::NodeId node) const { return rules_.nodes().at(node).replicas; }

  void find_receivers() {
    receivers_.clear();
    for (const auto& [id, node] : rules_.nodes()) {
      if (node.receiving < kMovesPerNode) receivers_[zone_of(id)].emplace(node.replicas, id);
    }
  }

  bool make(const Move& move) {
    if (move.step.partition == nullptr) return false;
    rules_.accept(move.step);
    find_receivers();
    return true;
  }

  // Replaces `best` if the partition has a better move.
  void improve(Move& best, const Partition& partition) {
    const auto stays = [this](const ReplicaPlace& place) { return rules_.nodes().contains(place.node); };
    if (!std::ranges::all_of(partition.replicas, stays)) return;  // its repair comes first
    if (rules_.objection_to_change(partition, Purpose::kEvenness) == Objection::kChanging) return;
    for (const ReplicaPlace& place : partition.replicas) {
      const PlanStep step{.partition = &partition, .from = &place};
      const int crowd_max = replicas_in_zone_of(state_, step, place.node) - (givers_.contains(place.node) ? 0 : 1);
      if (crowd_max < 0) continue;
      for (const auto& [zone, nodes] : receivers_) {
        if (replicas_in_zone_of(state_, step, nodes.begin()->second) <= crowd_max) try_zone(best, step, nodes);
      }
    }
  }

  void try_zone(Move& best, PlanStep step, const std::set<std::pair<size_t, model::NodeId>>& nodes) {
    const model::NodeId from = step.from->node;
    for (const auto& [count, to] : nodes) {
      step.to = to;
      if (replica_on(*step.partition, to) != nullptr) continue;
      const std::pair rank(rules_.gain_of(step), step.from->id != step.partition->first_leader);
      if (rank.first <= ScoreGain{}) {
        // Fuller nodes can only offer a gain through bytes.
        const bool is_small =
            rules_.disks().stored_bytes(from) < rules_.bytes_per_replica() && rules_.disks().overfill(from) == 0;
        if (is_small && count + 1 >= count_of(from)) return;
        continue;
      }
      step.purpose = rank.first.purpose();
      if (rules_.has_active_moves() && !approaches_mean(step)) continue;
      const Objection objection = rules_.objection_to(step);
      if (objection == Objection::kNone && rank > best.rank) best = {step, rank};
      if (objection != Objection::kNone && objection != Objection::kSharesZone) rules_.note_wait(step, objection);
      if (!rejects_target(objection)) return;
    }
  }

  // While moves are in progress, the fullest and the emptiest node may be occupied. A move between two others could then be
  // followed by a second one, unless it brings both closer to the mean.
  bool approaches_mean(const PlanStep& move) {
    const std::string& zone = zone_of(move.to);
    if (move.purpose == Purpose::kDisks) return true;
    if (move.purpose == Purpose::kZones) return !zone_means_[zone].is_below(count_of(move.to));
    const Mean& mean = zone == zone_of(move.from->node) ? zone_means_[zone] : cluster_mean_;
    return mean.lies_between(count_of(move.to), count_of(move.from->node));
  }

  PlanRules& rules_;
  const ClusterState& state_;
  std::map<std::string, Mean> zone_means_;
  Mean cluster_mean_;
  std::set<model::NodeId> givers_;  // the others can gain nothing but a zone
  // The nodes of each zone that can receive a further copy, with their numbers of replicas.
  std::map<std::string, std::set<std::pair<size_t, model::NodeId>>> receivers_;
};

}  // namespace

void balance_replicas(PlanRules& rules) { Balancer(rules).plan(); }

void relieve_vector_memory(PlanRules& rules) {
  // A copy frees no memory before the leadership has followed, so a second one could be needless.
  const bool is_copying =
      rules.has_active_moves() && std::ranges::any_of(rules.state().partitions, [&](const auto& one) {
        return rules.vectors().bytes_of(one.first) != 0 && is_moving(one.second) && !rules.is_stalled(one.second);
      });
  std::pair<bool, double> best{false, 0};  // that nothing is copied, and the relief
  PlanStep chosen;
  for (const auto& [id, partition] : rules.state().partitions) {
    if (rules.vectors().bytes_of(id) == 0) continue;
    for (const auto& [to, node] : rules.nodes()) {
      const std::pair gain(replica_on(partition, to) != nullptr,
                           rules.vectors().relief(id, preferred_leader_node(partition), to));
      if (gain.second <= 0 || gain <= best || !rules.may_lead(to) || (!gain.first && is_copying)) continue;
      for (const ReplicaPlace& from : partition.replicas) {
        const PlanStep step{gain.first ? PlanStep::Kind::kLead : PlanStep::Kind::kCopy, Purpose::kVectors, &partition, to, &from};
        if (rules.objection_to(step) != Objection::kNone) continue;
        best = gain;
        chosen = step;
        break;
      }
    }
  }
  if (chosen.partition != nullptr) rules.accept(chosen);
}

}  // namespace stator::cluster
