// Goal: the leaders of vector indexes spread over the nodes' memory, move no more than they must, and come to rest.
#include "cluster/metadata/planner/vector_placement.h"

#include <random>

#include "tests/unit/cluster/metadata/rebalance_model.h"

namespace stator::cluster {
namespace {

constexpr uint64_t kHundredVectorsBytes = 80'000;

// Each node has the memory for a hundred entries.
class VectorClusterModel : public RebalanceModel {
 public:
  explicit VectorClusterModel(std::string_view zones) : RebalanceModel(zones) {
    for (uint64_t node = 1; node < 10; ++node) vector_memory[node] = kHundredVectorsBytes;
    model::Table table;
    table.id = model::TableId(7);
    table.name = "points/near";
    table.index_of.emplace();
    table.global_indexes.emplace_back().vector.emplace().dimensions = 250;
    state.tables.put(table);
  }

  // Adds a partition that its lowest node leads. Without vectors it is of an ordinary table.
  model::PartitionId add(uint64_t vectors) {
    add_partitions(1);
    Partition partition = state.partitions.at(groups.rbegin()->first);
    state.partitions.erase(partition.id);
    if (vectors != 0) partition.table = model::TableId(7);
    partition.first_leader = partition.replicas.front().id;
    state.partitions.put(partition);
    items[partition.id] = vectors;
    return partition.id;
  }

  uint64_t leader_of(model::PartitionId id) const {
    const Partition& partition = state.partitions.at(id);
    return std::ranges::find(partition.replicas, partition.first_leader, &ReplicaPlace::id)->node.value;
  }
};

TEST(VectorPlacement, IndexesSpreadOverTheMemoryOfAllNodes) {
  VectorClusterModel cluster("abc");
  const std::array indexes{cluster.add(60), cluster.add(60), cluster.add(60)};
  for (int i = 0; i < 6; ++i) cluster.add(0);
  cluster.settle();
  std::set<uint64_t> leaders;
  for (const model::PartitionId index : indexes) leaders.insert(cluster.leader_of(index));
  EXPECT_EQ(leaders.size(), 3U);
  for (const uint64_t node : leaders) EXPECT_EQ(cluster.leaders(node), 3U);
}

TEST(VectorPlacement, OrdinaryPartitionsMoveFirst) {
  VectorClusterModel cluster("aaa");
  const std::array indexes{cluster.add(30), cluster.add(30)};
  for (int i = 0; i < 10; ++i) cluster.add(0);
  cluster.add_node("a");
  cluster.settle();
  for (const model::PartitionId index : indexes) EXPECT_EQ(cluster.leader_of(index), 1U);
  EXPECT_EQ(cluster.leaders(1), 3U);
}

TEST(VectorPlacement, ALargerNodeWithoutAReplicaReceivesOne) {
  VectorClusterModel cluster("aaaa");
  cluster.vector_memory[4] *= 3;
  const model::PartitionId index = cluster.add(150);
  cluster.settle();
  EXPECT_EQ(cluster.leader_of(index), 4U);
}

TEST(VectorPlacement, ANodeWithoutMemoryLeadsOnlyIfNoneHasAny) {
  VectorClusterModel cluster("abc");
  cluster.vector_memory[1] = kNoVectorMemory;
  for (int i = 0; i < 6; ++i) cluster.add(10);
  cluster.settle();
  EXPECT_EQ(cluster.leaders(1), 0U);
  cluster.vector_memory[2] = cluster.vector_memory[3] = kNoVectorMemory;
  cluster.settle();
  EXPECT_EQ(cluster.leaders(1), 2U);
}

TEST(VectorPlacement, TheLeadershipLeavesBeforeTheReplica) {
  VectorClusterModel cluster("aaaa");
  const model::PartitionId index = cluster.add(10);
  cluster.sight.leaders[index] = model::NodeId(1);
  cluster.submit(DecommissionNode{model::NodeId(1)});
  cluster.settle();
  EXPECT_EQ(cluster.replicas(1), 1U);
  cluster.sight.leaders[index] = model::NodeId(cluster.leader_of(index));
  cluster.settle();
  EXPECT_EQ(cluster.replicas(1), 0U);
}

TEST(VectorPlacement, RandomClustersComeToRest) {
  for (unsigned seed = 0; seed < 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    VectorClusterModel cluster(std::string_view(seed % 2 == 0 ? "aaaaaa" : "abcaab").substr(0, 3 + random() % 4));
    for (auto& [node, bytes] : cluster.vector_memory) bytes = std::max(bytes * (random() % 4), seed < 50 ? 0 : kNoVectorMemory);
    for (auto left = 1 + random() % 16; left > 0; --left) {
      const model::PartitionId id = cluster.add(random() % 3 == 0 ? 0 : random() % 150);
      cluster.bytes[id] = random() % 8 * kBytesGainMin;
    }
    cluster.settle();
  }
}

TEST(VectorPlacement, APartitionSplitsOnlyIfOtherNodesCanShareIt) {
  const auto splits = [](std::string_view zones, int partitions, uint64_t entries, uint64_t memory = kHundredVectorsBytes) {
    VectorClusterModel cluster(zones);
    for (int i = 1; i < partitions; ++i) cluster.add(1);
    return outgrows_vector_memory(cluster.state, cluster.add(1), entries, memory);
  };
  EXPECT_TRUE(splits("abc", 11, 51));
  EXPECT_FALSE(splits("abc", 1, 50));
  EXPECT_FALSE(splits("abc", 12, 500));
  EXPECT_FALSE(splits("abc", 1, 500, kNoVectorMemory));
  EXPECT_FALSE(splits("a", 1, 500));
}

}  // namespace
}  // namespace stator::cluster
