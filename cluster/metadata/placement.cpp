// Placement of a new table's replicas and first leaders: greedy, one replica after the other.
#include "cluster/metadata/placement.h"

#include <algorithm>
#include <tuple>

#include "cluster/metadata/planner/plan_rules.h"
#include "model/assert.h"

namespace stator::cluster {

std::vector<Partition> place_partitions(const ClusterState& state, const Sight& sight, uint32_t count, uint64_t expected_bytes,
                                        Allocated& next) {
  PlanRules rules(state, sight);
  STATOR_ASSERT(!rules.nodes().empty(), "partitions live on nodes");
  std::map<model::NodeId, size_t> leaders = leaders_by_node(state.partitions);
  std::vector<Partition> partitions(count);
  for (Partition& partition : partitions) {
    partition.id = model::PartitionId(next.partition++);
    PlanStep copy{.purpose = Purpose::kNewTable, .partition = &partition, .expected_bytes = expected_bytes / count};
    while (partition.replicas.size() < std::min(rules.nodes().size(), kReplicasPerPartition)) {
      copy.to = rules.choose_node(copy);
      rules.accept(copy);
      partition.replicas.push_back({{}, copy.to});
    }
    std::ranges::sort(partition.replicas, {}, &ReplicaPlace::node);
    const auto objection = [&](model::NodeId to) {
      return rules.objection_to({PlanStep::Kind::kLead, Purpose::kNewTable, &partition, to});
    };
    Objection mildest = Objection::kWrongNode;
    for (ReplicaPlace& place : partition.replicas) {
      place.id = model::ReplicaId(next.replica++);
      mildest = std::max(mildest, objection(place.node));
    }
    choose_first_leader(partition, [&](model::NodeId node) { return objection(node) == mildest; }, leaders);
  }
  return partitions;
}

std::map<model::NodeId, size_t> leaders_by_node(const PartitionSet& partitions) {
  std::map<model::NodeId, size_t> leaders;
  for (const auto& [node, load] : partitions.loads()) leaders[node] = load.leaders;
  return leaders;
}

void choose_first_leader(Partition& partition, const LiveNodes& live, std::map<model::NodeId, size_t>& leaders) {
  auto rank = [&](const ReplicaPlace& place) {
    return std::tuple(place.leaving, place.late || place.learner, live && !live(place.node), leaders[place.node],
                      place.id);
  };
  const ReplicaPlace& best =
      *std::min_element(partition.replicas.begin(), partition.replicas.end(),
                        [&](const ReplicaPlace& a, const ReplicaPlace& b) { return rank(a) < rank(b); });
  partition.first_leader = best.id;
  ++leaders[best.node];
}

}  // namespace stator::cluster
