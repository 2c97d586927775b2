// Goal: a cluster counts as healthy only while its nodes, leaders and replicas are there, and a move alone is no fault.
#include "cluster/metadata/cluster_health.h"

#include <gtest/gtest.h>

namespace stator::cluster {
namespace {

class ClusterHealthTest : public testing::Test {
 protected:
  ClusterHealthTest() {
    partition_.id = model::PartitionId(1);
    partition_.table = model::TableId(1);
    for (uint64_t id = 1; id <= 3; ++id) {
      NodeRecord& node = state_.nodes[model::NodeId(id)];
      node.id = model::NodeId(id);
      node.metadata_replica = model::ReplicaId(id);
      node.metadata_voter = true;
      partition_.replicas.push_back({model::ReplicaId(1000 + id), node.id});
    }
  }
  ClusterHealth assess(std::initializer_list<uint64_t> reached, Sight sight) {
    state_.partitions.put(partition_);
    std::set<model::NodeId> connected;
    for (const uint64_t id : reached) sight.nodes[*connected.emplace(id).first].live = true;
    return assess_health(state_, connected, sight);
  }
  Sight led_elsewhere() const {
    Sight sight;
    for (const uint64_t id : {1001, 1002, 1003}) sight.groups[partition_.id].members.voters.emplace_back(id);
    return sight;
  }
  Sight led_with(std::initializer_list<uint64_t> up_to_date) const {
    Sight sight = led_elsewhere();
    for (const ReplicaPlace& place : partition_.replicas)
      sight.lags[place.id] = std::ranges::count(up_to_date, place.id.value) != 0 ? 0 : 1000;
    return sight;
  }

  ClusterState state_;
  Partition partition_;
};

TEST_F(ClusterHealthTest, AllIsThere) {
  const ClusterHealth health = assess({1, 2, 3}, led_with({1001, 1002, 1003}));
  EXPECT_TRUE(health.has_majority && health.all_voters_connected);
  EXPECT_EQ(health.nodes_connected, 3U);
  EXPECT_EQ(health.leaderless + health.under_replicated + health.moving + health.splitting, 0U);
}

TEST_F(ClusterHealthTest, AnUnreachableReplicaIsMissingEvenIfItLacksNoEntry) {
  const ClusterHealth health = assess({1, 2}, led_with({1001, 1002, 1003}));
  EXPECT_TRUE(health.has_majority);
  EXPECT_FALSE(health.all_voters_connected);
  EXPECT_EQ(health.under_replicated, 1U);
}

TEST_F(ClusterHealthTest, OnlyTheLeaderKnowsThatAReplicaIsBehind) {
  EXPECT_EQ(assess({1, 2, 3}, led_with({1001, 1002})).under_replicated, 1U);
  EXPECT_EQ(assess({1, 2, 3}, led_elsewhere()).under_replicated, 0U);
}

TEST_F(ClusterHealthTest, ReplicasThatAreNotPlacedYetAreMissing) {
  partition_.replicas.resize(1);
  EXPECT_EQ(assess({1, 2, 3}, led_with({1001})).under_replicated, 1U);
}

TEST_F(ClusterHealthTest, ANodeAloneHasNoMajority) {
  const ClusterHealth health = assess({1}, {});
  EXPECT_FALSE(health.has_majority);
  EXPECT_EQ(health.leaderless, 1U);
  EXPECT_EQ(health.under_replicated, 1U);
}

TEST_F(ClusterHealthTest, AMoveTakesNoCopyAway) {
  partition_.replicas[2].leaving = true;
  partition_.replicas.push_back({model::ReplicaId(1004), model::NodeId(4)});
  const ClusterHealth health = assess({1, 2, 3, 4}, led_with({1001, 1002, 1003}));
  EXPECT_EQ(health.moving, 1U);
  EXPECT_EQ(health.under_replicated, 0U);
}

TEST(ClusterHealth, ANodeThatIsInNoClusterYetHasNoMajority) { EXPECT_FALSE(reaches_majority({}, {model::NodeId(1)})); }

}  // namespace
}  // namespace stator::cluster
