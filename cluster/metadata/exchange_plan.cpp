// Tries the nodes from the fullest down, and all pairs of burdens between two of them.
#include "cluster/metadata/exchange_plan.h"

#include <algorithm>
#include <utility>

namespace stator::cluster {

constexpr uint64_t kGainOf = 8;  // rebalance.h: of what a node carries on average

Exchange best_exchange(const std::vector<Burden>& burdens, const std::map<model::NodeId, size_t>& counts, uint64_t gain_min,
                       const MayGo& may_go) {
  std::map<model::NodeId, uint64_t> carried;
  std::map<model::NodeId, std::vector<Burden>> by_node;
  for (const Burden& burden : burdens) {
    carried[burden.place->node] += burden.weight;
    by_node[burden.place->node].push_back(burden);
  }
  uint64_t total = 0;
  std::vector<std::pair<uint64_t, model::NodeId>> sources;
  for (const auto& [node, count] : counts) {
    total += carried[node];
    sources.emplace_back(carried[node], node);
  }
  gain_min = std::max(gain_min, total / std::max<size_t>(counts.size(), 1) / kGainOf);
  std::sort(sources.rbegin(), sources.rend());
  Exchange best;
  for (const auto& [most, source] : sources) {
    for (const auto& [target, count] : counts) {
      if (most < carried[target] + 2 * gain_min) continue;
      const uint64_t difference = most - carried[target];
      std::vector<Burden> back;
      if (counts.at(source) > count) back.emplace_back();
      for (const Burden& burden : by_node[target]) {
        if (may_go(burden, source)) back.push_back(burden);
      }
      for (const Burden& there : by_node[source]) {
        if (!may_go(there, target)) continue;
        for (const Burden& other : back) {
          if (there.weight <= other.weight || there.weight - other.weight >= difference) continue;
          const uint64_t moved = there.weight - other.weight;
          const uint64_t gain = std::min(moved, difference - moved);
          if (gain > best.gain) best = {there, other, target, gain};
        }
      }
    }
    if (best.gain >= gain_min) return best;
  }
  return {};
}

}  // namespace stator::cluster
