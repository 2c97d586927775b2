// A breadth-first search for chains in which each node passes one of its leaderships to the next.
#include "cluster/metadata/planner/leader_counts.h"
#include "cluster/metadata/placement.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <set>
#include <utility>

namespace stator::cluster {
namespace {

// With a smaller difference between two nodes, the leadership would come back.
constexpr size_t kUnevenMin = 2;
// The leaderships that one plan moves, unless the cluster has many nodes.
constexpr size_t kLeaderStepsMax = 16;

using LeaderPasses = std::map<model::NodeId, PlanStep>;  // by the receiver
using PartitionsByLeader = std::multimap<model::NodeId, const Partition*>;

// A node's partitions are in the order of what a new leader has to load, so that the cheapest one moves.
PartitionsByLeader partitions_by_leader(const ClusterState& state, const VectorLoads& vectors) {
  std::multimap<uint64_t, const Partition*> by_cost;
  for (const auto& [id, partition] : state.partitions) by_cost.emplace(vectors.bytes_of(id), &partition);
  PartitionsByLeader led;
  for (const auto& [cost, partition] : by_cost) {
    const auto leader = std::ranges::find(partition->replicas, partition->first_leader, &ReplicaPlace::id);
    if (leader != partition->replicas.end()) led.emplace(leader->node, partition);
  }
  return led;
}

// Returns the last pass of the shortest chain from `source` to each node that has one.
LeaderPasses find_leader_passes(model::NodeId source, const PartitionsByLeader& led, const PlanRules& rules, bool with_vectors) {
  LeaderPasses passes{{source, {}}};
  for (std::deque<model::NodeId> next{source}; !next.empty(); next.pop_front()) {
    for (auto [one, end] = led.equal_range(next.front()); one != end; ++one) {
      if (!with_vectors && rules.vectors().bytes_of(one->second->id) != 0) break;
      for (const ReplicaPlace& place : one->second->replicas) {
        const PlanStep step{PlanStep::Kind::kLead, Purpose::kEvenness, one->second, place.node};
        if (passes.contains(place.node) || rules.objection_to(step) != Objection::kNone) continue;
        passes[place.node] = step;
        next.push_back(place.node);
      }
    }
  }
  return passes;
}

}  // namespace

void even_leader_counts(PlanRules& rules) {
  std::map<model::NodeId, size_t> counts = leaders_by_node(rules.state().partitions);
  std::vector<std::pair<size_t, model::NodeId>> sources;
  for (const auto& [id, node] : rules.nodes()) {
    if (rules.may_lead(id)) sources.emplace_back(counts[id], id);
  }
  std::ranges::sort(sources, std::greater());
  const size_t steps_max = std::max(kLeaderStepsMax, 2 * sources.size());
  size_t steps = 0;
  std::set<model::NodeId> hopeless;  // a search from a fuller node has passed through them in vain
  PartitionsByLeader led;
  for (const auto& [most, source] : sources) {
    if (most < sources.back().first + kUnevenMin) break;
    if (hopeless.contains(source)) continue;
    if (led.empty()) led = partitions_by_leader(rules.state(), rules.vectors());
    LeaderPasses passes;
    model::NodeId target;
    for (const bool with_vectors : {false, true}) {  // a longer chain, or a wait, is cheaper than loading a vector index
      passes = find_leader_passes(source, led, rules, with_vectors);
      target = std::ranges::min_element(passes, {}, [&](const auto& pass) { return counts.at(pass.first); })->first;
      if (most >= counts.at(target) + kUnevenMin || rules.has_active_moves()) break;
    }
    if (most < counts.at(target) + kUnevenMin) {
      for (const auto& [node, pass] : passes) hopeless.insert(node);
      continue;
    }
    std::vector<PlanStep> chain;
    for (model::NodeId at = target; at != source; at = preferred_leader_node(*chain.back().partition))
      chain.push_back(passes.at(at));
    if (steps != 0 && (steps + chain.size() > steps_max || most + 1 < sources.front().first)) break;
    for (const PlanStep& step : chain) rules.accept(step);
    steps += chain.size();
    --counts[source];
    ++counts[target];
  }
}

}  // namespace stator::cluster
