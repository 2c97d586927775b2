// A breadth-first search for chains in which each node passes one of its leaderships to the next.
#include "cluster/metadata/leader_counts.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <utility>

namespace stator::cluster {
namespace {

struct LeaderPass {
  const Partition* partition = nullptr;
  const ReplicaPlace* to = nullptr;
  model::NodeId from;
};
using LeaderPasses = std::map<model::NodeId, LeaderPass>;  // by the receiver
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
LeaderPasses find_leader_passes(model::NodeId source, const PartitionsByLeader& led,
                                const std::map<model::NodeId, size_t>& counts, const VectorLoads& vectors, const LoadMap& loads,
                                bool with_vectors) {
  LeaderPasses passes{{source, {}}};
  for (std::deque<model::NodeId> next{source}; !next.empty(); next.pop_front()) {
    for (auto [one, end] = led.equal_range(next.front()); one != end; ++one) {
      if (!with_vectors && vectors.bytes_of(one->second->id) != 0) break;
      for (const ReplicaPlace& place : one->second->replicas) {
        if (place.learner || passes.contains(place.node) || !counts.contains(place.node)) continue;
        if (!vectors.has_room(place.node, one->second->id) || !loads.may_even_leader(*one->second, one->first, place.node))
          continue;
        passes[place.node] = {one->second, &place, one->first};
        next.push_back(place.node);
      }
    }
  }
  return passes;
}

}  // namespace

std::vector<PreferLeader> even_leader_counts(const ClusterState& state, std::map<model::NodeId, size_t> counts,
                                             VectorLoads vectors, const LoadMap& loads, size_t steps_max) {
  std::vector<std::pair<size_t, model::NodeId>> sources;
  sources.reserve(counts.size());
  for (const auto& [id, count] : counts) sources.emplace_back(count, id);
  std::ranges::sort(sources, std::greater());
  std::vector<PreferLeader> steps;
  PartitionsByLeader led;
  for (const auto& [most, source] : sources) {
    if (most < sources.back().first + kUnevenMin) break;
    if (led.empty() && steps.empty()) led = partitions_by_leader(state, vectors);
    LeaderPasses passes;
    model::NodeId target;
    for (const bool with_vectors : {false, true}) {  // a longer chain is cheaper than loading a vector index
      passes = find_leader_passes(source, led, counts, vectors, loads, with_vectors);
      target = std::ranges::min_element(passes, {}, [&](const auto& pass) { return counts.at(pass.first); })->first;
      if (most >= counts.at(target) + kUnevenMin) break;
    }
    if (most < counts.at(target) + kUnevenMin) continue;
    std::vector<LeaderPass> chain;
    for (model::NodeId at = target; at != source; at = passes.at(at).from) chain.push_back(passes.at(at));
    if (!steps.empty() && (steps.size() + chain.size() > steps_max || most + 1 < sources.front().first)) break;
    for (const LeaderPass& pass : chain) {
      steps.push_back({pass.partition->id, pass.to->id});
      vectors.add(pass.to->node, pass.partition->id);
      std::erase_if(led, [&pass](const auto& one) { return one.second == pass.partition; });
    }
    --counts[source];
    ++counts[target];
  }
  return steps;
}

}  // namespace stator::cluster
