// Goal: replicas of a partition are on different nodes and zones, loads even out, and a table that is made
// while nodes are down serves all the same.
#include "cluster/metadata/placement.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "tests/unit/cluster/metadata/rebalance_model.h"

namespace stator::cluster {
namespace {

// "1*23 12*3": the nodes of each new partition, its first leader starred.
std::string place(RebalanceModel& cluster, uint32_t count, uint64_t expected_bytes = 0) {
  const model::PartitionId first(cluster.state.allocated.partition);
  cluster.add_partitions(count, expected_bytes);
  std::string text;
  for (const auto& [id, partition] : cluster.state.partitions) {
    if (id < first) continue;
    if (!text.empty()) text += " ";
    for (const ReplicaPlace& replica : partition.replicas)
      text += std::to_string(replica.node.value) + (replica.id == partition.first_leader ? "*" : "");
  }
  return text;
}

// Each character is the zone of a node. A capital letter is a node that is down.
std::string place(std::string zones, uint32_t count) {
  std::set<uint64_t> dead;
  for (size_t i = 0; i < zones.size(); ++i) {
    if (zones[i] < 'a') dead.insert(i + 1);
    zones[i] |= 0x20;
  }
  RebalanceModel cluster(zones);
  cluster.dead = dead;
  return place(cluster, count);
}

TEST(Placement, OneNodeHoldsAll) { EXPECT_EQ(place("a", 2), "1* 1*"); }

TEST(Placement, ThreeNodesHoldAReplicaEachAndLeadAsMany) {
  EXPECT_EQ(place("abc", 3), "1*23 12*3 123*");
  EXPECT_EQ(place("aaa", 3), "1*23 12*3 123*");  // one zone is no reason to place fewer
  EXPECT_EQ(place("ab", 2), "1*2 12*");
}

TEST(Placement, ZonesComeBeforeEvenness) {
  EXPECT_EQ(place("aaabc", 3), "1*45 2*45 3*45");
  EXPECT_EQ(place("aab", 1), "1*23");  // two zones: both, and one of them twice
  EXPECT_EQ(place("aabb", 2), "1*23 12*4");
}

TEST(Placement, LoadsAreEvenOverTables) {
  RebalanceModel cluster("abcabc");
  for (int table = 0; table < 10; ++table) cluster.add_partitions(4);
  for (const auto& [id, partition] : cluster.state.partitions) EXPECT_EQ(cluster.zones_of(partition), 3U);
  for (uint64_t node = 1; node <= 6; ++node) {
    EXPECT_EQ(cluster.replicas(node), 20U) << node;
    EXPECT_NEAR(static_cast<double>(cluster.leaders(node)), 40.0 / 6, 1.0) << node;
  }
}

TEST(Placement, WhatExistsCounts) {
  RebalanceModel cluster("ab");
  cluster.add_partitions(2);
  cluster.add_node("c");
  cluster.add_node("d");
  EXPECT_EQ(place(cluster, 1), "13*4");
}

// Of three nodes one is down: it gets its replica (it will be back), and leads nothing.
TEST(Placement, ANodeThatIsDownDoesNotLead) { EXPECT_EQ(place("abC", 2), "1*23 12*3"); }

TEST(Placement, AMajorityIsLiveWhereThereAreEnough) {
  EXPECT_EQ(place("aaaBC", 1), "1*24");  // the third zone would be a second silent replica
  EXPECT_EQ(place("abcDE", 1), "1*23");
  EXPECT_EQ(place("aBC", 1), "1*23");  // what is there is taken
}

TEST(Placement, AvoidsImpairedNodesButKeepsTheZones) {
  RebalanceModel cluster("abca");
  cluster.verdicts[1] = cluster.verdicts[2] = {Impairment::kDiskSlow};
  EXPECT_EQ(place(cluster, 3), "23*4 234* 23*4");
}

TEST(Placement, ARestoreAvoidsADiskThatIsTooSmall) {
  for (const std::string zones : {"abcc", "aaaa", "aabc"}) {
    RebalanceModel cluster(zones.substr(0, 3));
    cluster.add_partitions(3);
    cluster.add_node(zones.substr(3));
    cluster.disks[4] = {kBytesGainMin, kBytesGainMin, 0, 0};
    EXPECT_EQ(place(cluster, 1, kBytesGainMin), "1*23") << zones;
  }
}

}  // namespace
}  // namespace stator::cluster
