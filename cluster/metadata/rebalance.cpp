// One look at nodes, replicas and leaderships.
#include "cluster/metadata/rebalance.h"

#include <algorithm>
#include <functional>
#include <string>
#include <tuple>
#include <utility>

#include "cluster/metadata/disk_space.h"
#include "cluster/metadata/exchange_plan.h"
#include "cluster/metadata/leader_counts.h"
#include "cluster/metadata/metadata_voters.h"
#include "cluster/metadata/move_plan.h"
#include "cluster/metadata/needed_splits.h"
#include "cluster/metadata/placement.h"
#include "cluster/metadata/repair_targets.h"
#include "cluster/metadata/spread_plan.h"
#include "cluster/metadata/vector_placement.h"
#include "cluster/metadata/whole_collections.h"
#include "raft/membership.h"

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

class Look {
 public:
  Look(const ClusterState& state, const Sight& sight) : state_(state), sight_(sight) {
    for (const auto& [id, node] : state.nodes) {
      if (node.phase != NodePhase::kMember) continue;
      replicas_[id] = 0;
      leaders_[id] = 0;
    }
    for (const auto& [id, partition] : state.partitions) {
      for (const ReplicaPlace& place : partition.replicas) {
        auto count = replicas_.find(place.node);
        if (place.leaving || count == replicas_.end()) continue;
        ++count->second;
        if (place.id == partition.first_leader) ++leaders_[place.node];
        // Without a leader it does not come: it must not keep others away.
        if (!place.late || !group(partition) || is_in(partition, place)) continue;
        ++coming_[place.node];
        ++sending_[sender_of(partition)];
      }
    }
  }

  std::vector<MetadataCommand> steps() {
    look_at_nodes();
    finish_moves();
    look_at_splits();
    const bool moving = leave_nodes();
    const bool growing = add_missing();
    if (growing || spread() || !may_even_out()) return std::move(steps_);
    find_movable();
    if (relieve_vector_memory(moving)) return std::move(steps_);
    if (moving || make_best_move()) make_moves_toward_mean();
    if (!moving && steps_.empty() && !even_disks() && !even_bytes()) even_leaders();
    return std::move(steps_);
  }

 private:
  using Place = const ReplicaPlace*;

  void add(MetadataCommand command) {
    if (steps_.size() < steps_max_) steps_.push_back(std::move(command));
  }
  const NodeSight& sight_of(model::NodeId node) const { return sight_.of(node); }
  bool is_sound(model::NodeId node) const { return sight_of(node).live && sight_of(node).verdict.sound(); }
  const Leadership* group(const Partition& partition) const { return sight_.group(partition.id); }
  bool is_member(model::NodeId node) const {
    const NodeRecord* record = state_.find(node);
    return record && record->phase == NodePhase::kMember;
  }
  const std::string& zone_of(model::NodeId node) const {
    static const std::string kNowhere;
    const NodeRecord* record = state_.find(node);
    return record ? record->zone : kNowhere;
  }
  // The group votes with it, for good.
  bool is_in(const Partition& partition, const ReplicaPlace& place) const {
    const Leadership* seen = group(partition);
    return seen && raft::is_voter(seen->members, place.id);
  }
  // Nothing is under way in it. A follower may lag, as it can for as long as its node is saturated.
  bool is_steady(const Partition& partition) const {
    const Leadership* seen = group(partition);
    return seen && !partition.split && seen->members == wished_members(partition) &&
           std::ranges::none_of(partition.replicas, &ReplicaPlace::leaving);
  }
  bool settled(const Partition& partition) const { return is_steady(partition) && group(partition)->whole; }
  // It may change because of its load.
  bool is_ready(const Partition& partition) const {
    return is_steady(partition) && group(partition)->range_epoch == partition.range_epoch;
  }
  bool all_live(const Partition& partition) const {
    return std::ranges::all_of(partition.replicas, [this](const ReplicaPlace& place) { return sight_of(place.node).live; });
  }
  // Whether nothing is under way but moves between healthy nodes.
  bool may_even_out() const {
    if (!std::ranges::all_of(steps_, [](const auto& step) { return std::holds_alternative<DropReplica>(step); })) return false;
    const auto stays = [this](const ReplicaPlace& place) { return is_member(place.node); };
    for (const auto& [id, partition] : state_.partitions) {
      if (!group(partition) || !std::ranges::all_of(partition.replicas, stays)) return false;
      const bool moves = std::ranges::any_of(partition.replicas, &ReplicaPlace::leaving);
      if (moves ? !all_live(partition) : !settled(partition)) return false;
    }
    return true;
  }
  void find_movable() {
    for (const auto& [id, partition] : state_.partitions) {
      if (settled(partition)) movable_.push_back(&partition);
    }
  }
  // The node that is to lead the partition, and so sends its snapshots.
  static model::NodeId sender_of(const Partition& partition) { return preferred_leader_node(partition); }

  // --- nodes ---

  void look_at_nodes() {
    for (const auto& [id, node] : state_.nodes) {
      const NodeSight& seen = sight_of(id);
      if (node.phase == NodePhase::kAway && seen.live) add(SetAway{id, false});
      if (node.phase == NodePhase::kMember && sight_.is_dead(id)) add(SetAway{id, true});
      const bool votes = raft::is_voter(sight_.metadata_members, node.metadata_replica);
      // Not before its process has ended: while it runs it takes clients' requests to the others.
      if (node.phase == NodePhase::kLeaving && !seen.live && !votes && left_on(state_, id) == 0) add(RemoveNode{id});
    }
    if (!better_metadata_voters(state_, [this](model::NodeId node) { return sight_of(node).live; }).empty()) add(ChooseVoters{});
  }

  // --- replicas ---

  // Those that left their groups.
  void finish_moves() {
    for (const auto& [id, partition] : state_.partitions) {
      const Leadership* seen = group(partition);
      if (!seen) continue;
      const raft::Membership wish = wished_members(partition);
      const bool others_are_in =
          std::all_of(wish.voters.begin(), wish.voters.end(),
                      [&](model::ReplicaId voter) { return raft::is_voter(seen->members, voter); });
      if (!others_are_in) continue;
      for (const ReplicaPlace& place : partition.replicas) {
        if (place.leaving && !raft::is_member(seen->members, place.id)) add(DropReplica{id, place.id});
      }
    }
  }

  // --- splits ---

  void look_at_splits() {
    size_t under_way = 0;
    for (const auto& [id, partition] : state_.partitions) {
      if (!partition.split) continue;
      ++under_way;
      const Leadership* seen = group(partition);
      if (seen && seen->range_epoch > partition.range_epoch) add(FinishSplit{id, seen->range_epoch});
    }
    if (state_.active_version < kSplitFormatVersion) return;
    for (const auto& [id, partition] : state_.partitions) {
      const Leadership* seen = group(partition);
      if (under_way >= kSplitsMax || !seen || seen->split_at.empty() || !settled(partition)) continue;
      if (seen->range_epoch != partition.range_epoch || !may_split_at(state_, partition, seen->split_at)) continue;
      add(SplitPartition{id, seen->split_at});
      ++under_way;
    }
    for (SplitPartition& split : needed_splits(state_, loads_, sight_)) {
      const Partition& partition = state_.partitions.at(split.partition);
      if (is_ready(partition) && under_way++ < kSplitsMax) add(std::move(split));
    }
  }

  // --- load ---

  bool spread() {
    if (!steps_.empty()) return false;
    SpreadRules rules;
    rules.is_ready = [this](const Partition& partition) { return is_ready(partition); };
    rules.may_lead = [this](const Partition& partition, model::NodeId to) {
      return place_on(partition, to) != nullptr && may_lead(to) && vectors_.has_room(to, partition.id);
    };
    rules.may_move = [this](const Partition& partition, const ReplicaPlace& from, model::NodeId to) {
      return all_live(partition) && may_lead(to) && coming_[to] < kMovesPerNode && may_move(partition, from, to);
    };
    rules.may_split = [this](const Partition& one) { return all_live(one) && may_split_for_load(state_, sight_, one); };
    steps_ = spread_load(loads_, rules);
    return !steps_.empty();
  }

  // How many of the partition's replicas are in the zone, `without` aside.
  size_t in_zone(const Partition& partition, const std::string& zone, Place without) const {
    return replicas_in_zone(state_, partition, zone, without);
  }
  static bool is_on(const Partition& partition, model::NodeId node) {
    return std::ranges::count(partition.replicas, node, &ReplicaPlace::node) != 0;
  }
  static Place place_on(const Partition& partition, model::NodeId node) {
    const auto it = std::ranges::find(partition.replicas, node, &ReplicaPlace::node);
    return it == partition.replicas.end() || it->learner ? nullptr : &*it;
  }
  bool may_move(const Partition& partition, const ReplicaPlace& place, model::NodeId to) const {
    return may_hold(partition, place, to) && disks_.keeps_balance(partition.id, place.node, to);
  }
  bool may_hold(const Partition& partition, const ReplicaPlace& place, model::NodeId to) const {
    return !paused_ && !is_on(partition, to) && !has_graphs(partition, place) && may_enter(partition, place, zone_of(to));
  }
  // A zone that can be lost stays so, even if it is one of only two.
  bool may_enter(const Partition& partition, const ReplicaPlace& place, const std::string& zone) const {
    const size_t there = in_zone(partition, zone, &place);
    return there == 0 || (there <= in_zone(partition, zone_of(place.node), &place) && crowded_.contains(zone));
  }
  // Where a replica of the partition goes in the place of `from`; none: nowhere. Zones come first, then evenness.
  model::NodeId target(const Partition& partition, Place from) {
    model::NodeId best;
    auto rank = [&](model::NodeId node) {
      const bool fills_up = !disks_.keeps_balance(partition.id, {}, node);
      return std::tuple(in_zone(partition, zone_of(node), from), !is_sound(node), fills_up, replicas_[node], node);
    };
    for (const model::NodeId id : repair_targets(state_, sight_, partition, from)) {
      if (!sight_of(id).verdict.takes_replicas() || !disks_.fits(partition.id, id)) continue;
      if (!best || rank(id) < rank(best)) best = id;
    }
    return best;
  }
  // For a partition whose way out ended where there is no other: it stays on a node that it was to leave, and that is back.
  model::NodeId way_back(const Partition& partition) const {
    const auto stays = std::find_if(partition.replicas.begin(), partition.replicas.end(), [&](const ReplicaPlace& place) {
      const bool has_room = is_in(partition, place) || disks_.fits(partition.id, place.node);
      return place.leaving && is_member(place.node) && sight_of(place.node).live && has_room;
    });
    return stays == partition.replicas.end() ? model::NodeId{} : stays->node;
  }
  bool move(const Partition& partition, Place from, model::NodeId to) {
    if (paused_ || !to || coming_[to] >= kMovesPerNode || steps_.size() >= steps_max_) return false;
    add(MoveReplica{partition.id, from ? from->id : model::ReplicaId(), to});
    disks_.add_move(partition.id, from ? from->node : model::NodeId(), to);
    ++coming_[to];
    ++sending_[sender_of(partition)];
    std::erase(movable_, &partition);
    ++replicas_[to];
    if (from && replicas_.contains(from->node)) --replicas_[from->node];
    return true;
  }

  // What is on nodes that leave, or are away, goes elsewhere: one replica of a partition after the other.
  bool leave_nodes() {
    bool any = false;
    for (const auto& [id, partition] : state_.partitions) {
      const bool leaving = std::ranges::any_of(partition.replicas, &ReplicaPlace::leaving);
      const Place stays = displaced_replica(state_, sight_, partition);
      any |= leaving || stays;
      if (partition.split) continue;
      // While another move is under way only what keeps it from its end is replaced: a new place whose node went too.
      if (!stays || (leaving && is_in(partition, *stays))) continue;
      const Leadership* seen = group(partition);
      if (!seen) continue;  // without a leader nobody joins it
      if (partition.replicas.size() < kReplicasPerPartition + 2) {
        const model::NodeId to = target(partition, stays);
        if (hands_over_first(partition, *stays)) continue;
        move(partition, stays, to ? to : way_back(partition));
        continue;
      }
      // Several new places in a row were lost. Those that never joined make room.
      for (const ReplicaPlace& place : partition.replicas) {
        const bool joined = raft::is_member(seen->members, place.id);
        if (place.leaving && !joined && (!sight_of(place.node).live || !disks_.fits(id, place.node)))
          add(DropReplica{id, place.id});
      }
    }
    return any;
  }

  // Partitions of when there were fewer nodes.
  bool add_missing() {
    bool any = false;
    const size_t wanted = std::min(replicas_.size(), kReplicasPerPartition);
    for (const auto& [id, partition] : state_.partitions) {
      if (partition.replicas.size() >= wanted || !settled(partition)) continue;
      any |= move(partition, nullptr, target(partition, nullptr));
    }
    return any;
  }

  struct Move {
    const Partition* partition = nullptr;
    Place from = nullptr;
    model::NodeId to;
    std::tuple<size_t, size_t, bool> gain{0, 0, false};  // zones, replicas, and that it does not lead

    bool gains_zone() const { return std::get<0>(gain) != 0; }
  };
  // The live nodes of each zone that have room for a move, with their numbers of replicas, the emptiest first.
  using Receivers = std::map<std::string, std::vector<std::pair<size_t, model::NodeId>>>;

  Receivers receivers() {
    Receivers zones;
    for (const auto& [node, count] : replicas_) {
      if (is_sound(node) && coming_[node] < kMovesPerNode) zones[zone_of(node)].emplace_back(count, node);
    }
    for (auto& [zone, nodes] : zones) std::sort(nodes.begin(), nodes.end());
    return zones;
  }

  // A replica may go to an emptier node, or from a zone that it shares with another replica of its partition to a zone that has
  // fewer. Within a zone only the emptiest node that lacks the partition, and has room for it, matters.
  std::vector<Move> useful_moves(const Partition& partition, const Receivers& zones) {
    std::vector<Move> moves;
    if (sending_[sender_of(partition)] >= kMovesPerNode) return moves;
    for (const ReplicaPlace& place : partition.replicas) {
      if (!sight_of(place.node).live || has_graphs(partition, place)) continue;
      const size_t crowd = in_zone(partition, zone_of(place.node), &place);
      for (const auto& [zone, nodes] : zones) {
        const size_t there = in_zone(partition, zone, &place);
        if (there > crowd || !may_enter(partition, place, zone)) continue;
        const auto emptiest = std::ranges::find_if(nodes, [&](const auto& node) {
          if (is_on(partition, node.second) || !disks_.fits(partition.id, node.second)) return false;
          return there < crowd || disks_.keeps_balance(partition.id, place.node, node.second);
        });
        if (emptiest == nodes.end()) continue;
        const auto [count, to] = *emptiest;
        const size_t from_count = replicas_[place.node];
        const bool uneven = from_count >= count + kUnevenMin;
        if (there == crowd && !(uneven && loads_.may_even_replica(partition, place.node, to))) continue;
        const std::tuple gain(crowd - there, uneven ? from_count - count : 0, place.id != partition.first_leader);
        moves.push_back({&partition, &place, to, gain});
      }
    }
    return moves;
  }

  bool make_best_move() {
    const Receivers zones = receivers();
    Move best;
    for (const Partition* partition : movable_) {
      for (const Move& one : useful_moves(*partition, zones)) {
        if (one.gain > best.gain) best = one;
      }
    }
    return best.partition && move(*best.partition, best.from, best.to);
  }

  // Makes all moves for which nodes have room, in one pass. The fullest and the emptiest node may be busy, so these moves only
  // bring nodes closer to the mean, and need not be undone.
  void make_moves_toward_mean() {
    std::map<std::string, Mean> zone_means;
    Mean cluster_mean;
    for (const auto& [node, count] : replicas_) {
      if (!sight_of(node).live) continue;
      zone_means[zone_of(node)].add(count);
      cluster_mean.add(count);
    }
    const auto approaches_mean = [&](const Move& one) {
      const std::string& zone = zone_of(one.to);
      if (one.gains_zone()) return !zone_means[zone].is_below(replicas_[one.to]);
      const Mean& mean = zone == zone_of(one.from->node) ? zone_means[zone] : cluster_mean;
      return mean.lies_between(replicas_[one.to], replicas_[one.from->node]);
    };
    Receivers zones = receivers();
    for (const Partition* partition : std::vector(movable_)) {
      Move best;
      for (const Move& one : useful_moves(*partition, zones)) {
        if (one.gain > best.gain && approaches_mean(one)) best = one;
      }
      if (!best.partition) continue;
      if (!move(*partition, best.from, best.to)) return;
      zones = receivers();
    }
  }

  // --- leaderships ---

  bool may_lead(model::NodeId node) const {
    const NodeSight& seen = sight_of(node);
    return is_member(node) && is_sound(node) && !seen.clock_astray;
  }

  void even_leaders() {
    std::map<model::NodeId, size_t> counts = leaders_;
    std::erase_if(counts, [&](const auto& count) { return !may_lead(count.first); });
    for (const PreferLeader& step : even_leader_counts(state_, std::move(counts), vectors_, loads_, steps_max_)) add(step);
  }

  // --- vector indexes ---

  // A leader whose replica is removed cannot wait for a successor to receive its graphs. So the other replicas move instead.
  bool has_graphs(const Partition& partition, const ReplicaPlace& place) const {
    if (vectors_.bytes_of(partition.id) == 0) return false;
    const auto leader = sight_.leaders.find(partition.id);
    return place.id == partition.first_leader || (leader != sight_.leaders.end() && leader->second == place.node);
  }

  // If such a replica has to go, its leadership goes first. Returns whether the move must wait for that.
  bool hands_over_first(const Partition& partition, const ReplicaPlace& from) {
    if (!has_graphs(partition, from) || !is_sound(from.node) || !settled(partition)) return false;
    if (may_lead(sender_of(partition))) return true;
    Place best = nullptr;
    for (const ReplicaPlace& place : partition.replicas) {
      if (!place.learner && may_lead(place.node) && (!best || vectors_.has_room(place.node, partition.id))) best = &place;
    }
    if (best) add(PreferLeader{partition.id, best->id});
    return best != nullptr;
  }

  // Moves the leadership that helps most. If only nodes without a replica can help, one of them receives a replica first.
  bool relieve_vector_memory(bool moving) {
    std::pair<bool, double> best{false, 0};  // that nothing is copied, and the relief
    Move chosen;
    for (const Partition* partition : movable_) {
      if (vectors_.bytes_of(partition->id) == 0) continue;
      for (const auto& [node, count] : leaders_) {
        const model::NodeId to = node;
        const std::pair gain(place_on(*partition, to) != nullptr, vectors_.relief(partition->id, sender_of(*partition), to));
        if (gain.second <= 0 || gain <= best || !may_lead(to)) continue;
        const auto from =
            std::ranges::find_if(partition->replicas, [&](const auto& one) { return may_move(*partition, one, to); });
        if (!gain.first && (moving || from == partition->replicas.end())) continue;
        best = gain;
        chosen = {partition, gain.first ? nullptr : &*from, to};
      }
    }
    if (!chosen.partition) return false;
    if (chosen.from) return move(*chosen.partition, chosen.from, chosen.to);
    add(PreferLeader{chosen.partition->id, place_on(*chosen.partition, chosen.to)->id});
    return true;
  }

  // --- bytes, where the numbers are even ---

  bool even_disks() {
    Move best;
    double most = 0;
    for (const Partition* partition : movable_) {
      for (const ReplicaPlace& place : partition->replicas) {
        if (!disks_.is_too_full(place.node)) continue;
        for (const auto& [to, count] : replicas_) {
          const double relief = disks_.relief(partition->id, place.node, to);
          if (relief <= most || !is_sound(to) || !may_hold(*partition, place, to)) continue;
          most = relief;
          best = {partition, &place, to};
        }
      }
    }
    return best.partition && move(*best.partition, best.from, best.to);
  }

  bool even_bytes() {
    std::vector<Burden> replicas;
    for (const auto& [id, partition] : state_.partitions) {
      for (const ReplicaPlace& place : partition.replicas)
        replicas.push_back({&partition, &place, group(partition)->totals.items.bytes});
    }
    std::map<model::NodeId, size_t> counts = replicas_;
    std::erase_if(counts, [&](const auto& count) { return !is_sound(count.first); });
    const Exchange best = best_exchange(replicas, counts, kBytesGainMin, [&](const Burden& burden, model::NodeId to) {
      return may_move(*burden.partition, *burden.place, to) && loads_.may_even_replica(*burden.partition, burden.place->node, to);
    });
    if (best.gain == 0) return false;
    move(*best.there.partition, best.there.place, best.to);
    if (best.back.place) move(*best.back.partition, best.back.place, best.there.place->node);
    return true;
  }

  const ClusterState& state_;
  const Sight& sight_;
  const VectorLoads vectors_{state_, sight_};
  const LoadMap loads_{state_, sight_.loads};
  const bool paused_ = moves_paused(state_);
  const std::set<std::string> crowded_ = crowded_zones(state_);
  DiskSpace disks_{state_, sight_};
  const size_t steps_max_ = std::max(kStepsMax, kMovesPerNode * state_.nodes.size());
  std::map<model::NodeId, size_t> replicas_;  // of the members: places that stay
  std::map<model::NodeId, size_t> leaders_;   // of these, places that lead
  std::map<model::NodeId, size_t> coming_;    // places that are no voters yet
  std::map<model::NodeId, size_t> sending_;   // the same, by sender_of()
  std::vector<const Partition*> movable_;     // those that are settled, and that no step moves
  std::vector<MetadataCommand> steps_;
};

}  // namespace

std::vector<MetadataCommand> next_steps(const ClusterState& state, const Sight& sight) {
  if (!state.bootstrapped()) return {};
  return Look(state, sight).steps();
}

}  // namespace stator::cluster
