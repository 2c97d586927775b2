// Goal: group 0's leader brings replicas and leaderships to where they should be, step by step, and then stops: whatever the
// cluster looks like, it comes to rest, evenly, over zones, with nothing on nodes that leave or are away.
#include "cluster/metadata/rebalance.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

#include "cluster/metadata/metadata_plan.h"
#include "cluster/metadata/move_plan.h"
#include "raft/membership.h"
#include "tests/seed.h"
#include "tests/unit/cluster/metadata/rebalance_model.h"

namespace stator::cluster {
namespace {

uint64_t seed() { return chosen_seed().value_or(20261121); }

using Model = RebalanceModel;

TEST(Rebalance, WhatIsEvenStays) {
  Model model("abc");
  model.add_partitions(9);
  EXPECT_EQ(model.settle(), 0);
}

TEST(Rebalance, ANewNodeGetsItsShare) {
  Model model("abc");
  model.add_partitions(12);
  model.add_node("a");
  model.settle();
  for (uint64_t node = 1; node <= 4; ++node) {
    // Zones come first: b and c have one node each, which keeps a replica of every partition.
    EXPECT_EQ(model.replicas(node), node == 1 || node == 4 ? 6u : 12u) << node;
    EXPECT_NEAR(static_cast<double>(model.leaders(node)), 3.0, 1.0) << node;
  }
  model.add_node("b");
  model.add_node("c");
  model.settle();
  for (uint64_t node = 1; node <= 6; ++node) {
    EXPECT_EQ(model.replicas(node), 6u) << node;
    EXPECT_NEAR(static_cast<double>(model.leaders(node)), 2.0, 1.0) << node;
  }
}

// Doubles a cluster whose nodes have 24 replicas each, in these zones, and returns the number of rounds until it rests.
int rounds_to_double(size_t nodes, std::string_view zones) {
  std::string all;
  for (size_t i = 0; i < nodes; ++i) all += zones[i % zones.size()];
  Model model(all);
  model.add_partitions(static_cast<uint32_t>(8 * nodes));
  model.settle();
  const uint64_t replicas_before = model.state.allocated.replica;
  for (const char zone : all) model.add_node(std::string(1, zone));
  const int rounds = model.settle();
  for (uint64_t node = 1; node <= 2 * nodes; ++node) {
    EXPECT_EQ(model.replicas(node), 12u) << node;
    EXPECT_NEAR(static_cast<double>(model.leaders(node)), 4.0, 1.0) << node;
  }
  EXPECT_EQ(model.state.allocated.replica - replicas_before, 12 * nodes) << "no replica is copied twice";
  return rounds;
}

TEST(Rebalance, ALargeClusterDoublesAboutAsQuicklyAsASmallOne) {
  for (const char* zones : {"a", "abc"}) EXPECT_LE(rounds_to_double(21, zones), 2 * rounds_to_double(3, zones)) << zones;
}

TEST(Rebalance, ADecommissionedNodeEndsWithNothingAndGoes) {
  Model model("abca");
  model.add_partitions(10);
  model.submit(DecommissionNode{model::NodeId(1)});
  model.settle();
  EXPECT_EQ(model.replicas(1), 0u);
  EXPECT_EQ(left_on(model.state, model::NodeId(1)), 0u);
  EXPECT_NE(model.state.find(model::NodeId(1)), nullptr);  // its process still takes requests to the others
  model.dead = {1};
  model.settle();
  EXPECT_EQ(model.state.find(model::NodeId(1)), nullptr);
  for (const auto& [id, partition] : model.state.partitions) EXPECT_EQ(model.zones_of(partition), 3u);
}

TEST(Rebalance, ADecommissionCanBeCancelledAtAnyStep) {
  for (int rounds = 0; rounds < 20; ++rounds) {
    Model model("abca");
    model.add_partitions(10);
    model.submit(DecommissionNode{model::NodeId(1)});
    for (int i = 0; i < rounds; ++i) model.round();
    model.submit(DecommissionNode{model::NodeId(1), DecommissionNode::Step::kCancel});
    model.settle();
    EXPECT_EQ(model.replicas(1), 5u) << rounds;
  }
}

TEST(Rebalance, AnImpairedNodeGetsReplicasOnlyForARepair) {
  for (const ImpairmentRule& rule : kImpairmentRules) {
    Model model("abc");
    model.add_partitions(10);
    model.add_node("a");
    model.verdicts[4] = {rule.cause};
    model.settle();
    EXPECT_EQ(model.replicas(4), 0u) << rule.name;
    model.submit(DecommissionNode{model::NodeId(1)});
    model.settle();
    EXPECT_EQ(model.replicas(4), rule.takes_replicas ? 10u : 0u) << rule.name;
    EXPECT_EQ(model.leaders(4), 0u) << rule.name;
  }
}

TEST(Rebalance, ADeadNodesReplicasAreMadeAnewAndItComesBackEmpty) {
  Model model("abcabc");
  model.add_partitions(12);
  model.dead = {2};
  model.settle();
  EXPECT_EQ(model.replicas(2), 6u);  // it may come back: nobody said how long to wait
  model.sight.replace_dead_after_micros = 1'000'000;
  model.settle();
  EXPECT_EQ(model.state.find(model::NodeId(2))->phase, NodePhase::kAway);
  EXPECT_EQ(model.replicas(2), 0u);
  for (const auto& [id, partition] : model.state.partitions) EXPECT_EQ(model.zones_of(partition), 3u);
  model.dead = {};
  model.settle();
  EXPECT_EQ(model.state.find(model::NodeId(2))->phase, NodePhase::kMember);
  EXPECT_EQ(model.replicas(2), 6u);
  EXPECT_NEAR(static_cast<double>(model.leaders(2)), 2.0, 1.0);
}

TEST(Rebalance, ANodeGetsNoLeadershipsForEvennessWhileItIsRebuilt) {
  Model model("abc");
  model.add_partitions(12);
  model.sight.replace_dead_after_micros = 1'000'000;
  model.dead = {3};
  model.add_node("c");
  for (int rounds = 0; model.replicas(4) < 12; ++rounds) {
    ASSERT_LT(rounds, 100);
    EXPECT_EQ(model.leaders(4), 0u) << rounds;
    model.round();
  }
  model.settle();
  EXPECT_EQ(model.leaders(4), 4u);
}

TEST(Rebalance, WithoutASpareNodeADeadOneIsWaitedFor) {
  Model model("abc");
  model.add_partitions(3);
  model.sight.replace_dead_after_micros = 1;
  model.dead = {3};
  EXPECT_EQ(model.settle(), 0);
  EXPECT_EQ(model.state.find(model::NodeId(3))->phase, NodePhase::kMember);
}

// The node to which replicas go dies on the way.
TEST(Rebalance, AMoveThatCannotEndTakesAnotherWay) {
  Model model("aaaaaa");
  model.add_partitions(12);
  model.sight.replace_dead_after_micros = 1'000'000;
  model.submit(DecommissionNode{model::NodeId(1)});
  model.round();
  uint64_t to = 0;
  for (const auto& [id, partition] : model.state.partitions) {
    for (const ReplicaPlace& place : partition.replicas) {
      if (place.late) to = place.node.value;
    }
  }
  ASSERT_NE(to, 0u);
  model.dead = {to};
  model.settle();
  EXPECT_EQ(model.replicas(1), 0u);
  EXPECT_EQ(model.replicas(to), 0u);
  model.dead = {1, to};
  model.settle();
  EXPECT_EQ(model.state.find(model::NodeId(1)), nullptr);
}

TEST(Rebalance, TwoNodesInARowDieWhereAReplicaGoes) {
  Model model("aaaaaa");
  model.add_partitions(1);
  model.sight.replace_dead_after_micros = 1'000'000;
  const model::NodeId first = model.state.partitions.begin()->second.replicas[0].node;
  model.dead = {first.value};
  model.lose_next_target();
  model.lose_next_target();
  model.settle();
  const Partition& partition = model.state.partitions.begin()->second;
  EXPECT_EQ(partition.replicas.size(), 3u);
  for (const ReplicaPlace& place : partition.replicas) EXPECT_FALSE(model.dead.contains(place.node.value));
}

// The only other node is lost on the way, and the one that was given up is there again.
TEST(Rebalance, AReplicaStaysWhereNoOtherWayIsLeft) {
  Model model("aaaa");
  model.add_partitions(1);
  model.sight.replace_dead_after_micros = 1'000'000;
  const ReplicaPlace first = model.state.partitions.begin()->second.replicas[0];
  model.dead = {first.node.value};
  const uint64_t lost = model.lose_next_target();
  model.dead = {lost};
  model.settle();
  const Partition& partition = model.state.partitions.begin()->second;
  EXPECT_EQ(partition.replicas.size(), 3u);
  EXPECT_TRUE(std::any_of(partition.replicas.begin(), partition.replicas.end(),
                          [&](const ReplicaPlace& place) { return place.id == first.id && place.node == first.node; }));
}

TEST(Rebalance, PartitionsWithoutAMajorityKeepNoOthersFromTheirThirdReplica) {
  Model model("aaaaa");
  model.add_partitions(30);
  model.sight.replace_dead_after_micros = 1'000'000;
  model.dead = {2, 3};
  model.settle();
  size_t led = 0;
  for (const auto& [id, members] : model.groups) {
    if (!model.is_led(members)) continue;
    ++led;
    for (model::ReplicaId voter : members.voters) EXPECT_FALSE(model.is_dead(voter)) << id.value;
  }
  EXPECT_GT(led, 10u);
  EXPECT_LT(led, 30u);
}

TEST(Rebalance, LeadershipsGoToNodesWhoseClocksAreRight) {
  Model model("abc");
  model.add_partitions(9);
  for (const auto& [id, known] : PartitionSet(model.state.partitions)) {
    Partition partition = known;
    partition.first_leader = partition.replicas[0].id;
    model.state.partitions.put(std::move(partition));
  }
  model.skewed = {2};
  model.settle();
  EXPECT_EQ(model.leaders(2), 0u);
  EXPECT_NEAR(static_cast<double>(model.leaders(1)), 4.5, 1.0);
  model.skewed = {};
  model.settle();
  for (uint64_t node = 1; node <= 3; ++node) EXPECT_EQ(model.leaders(node), 3u) << node;
}

// Nodes 1 and 4 are in one zone, so they share no partition: what 1 leads too much goes to 4 by way of the others.
TEST(Rebalance, LeadershipsAreHandedOnByWayOfOthers) {
  Model model("abca");
  model.add_partitions(8);
  for (const auto& [id, known] : PartitionSet(model.state.partitions)) {
    Partition partition = known;
    for (const ReplicaPlace& place : known.replicas) {
      if (place.node.value == 1 || (place.node.value == 2 && partition.first_leader.value % 2 == 0))
        partition.first_leader = place.id;
    }
    model.state.partitions.put(std::move(partition));
  }
  model.settle();
  for (uint64_t node = 1; node <= 4; ++node) EXPECT_EQ(model.leaders(node), 2u) << node;
}

TEST(Rebalance, LargePartitionsAreSpreadToo) {
  Model model("aaaaaa");
  model.add_partitions(20);
  for (const auto& [id, partition] : model.state.partitions) {
    const bool on_one = std::any_of(partition.replicas.begin(), partition.replicas.end(),
                                    [](const ReplicaPlace& place) { return place.node.value == 1; });
    model.bytes[id] = on_one ? 8 * kBytesGainMin : kBytesGainMin / 100;
  }
  model.settle();
  uint64_t least = UINT64_MAX, most = 0;
  for (uint64_t node = 1; node <= 6; ++node) {
    EXPECT_EQ(model.replicas(node), 10u) << node;
    least = std::min(least, model.bytes_of(node));
    most = std::max(most, model.bytes_of(node));
  }
  EXPECT_LE(most - least, 16 * kBytesGainMin);
}

TEST(Rebalance, PartitionsOfASmallerClusterGetTheirReplicas) {
  Model model("a");
  model.add_partitions(2);
  model.add_node("b");
  model.add_node("c");
  model.settle();
  for (const auto& [id, partition] : model.state.partitions) {
    EXPECT_EQ(partition.replicas.size(), 3u);
    EXPECT_EQ(model.zones_of(partition), 3u);
  }
}

// Nodes come, go, die and come back in any order: it always comes to rest, and then all is as it should be.
TEST(Rebalance, EveryWayComesToRest) {
  std::mt19937_64 random(seed());
  for (int run = 0; run < 200; ++run) {
    SCOPED_TRACE("STATOR_SEED=" + std::to_string(seed()) + " run " + std::to_string(run));
    Model model(run % 2 == 0 ? "abcab" : "aabbc");
    model.sight.replace_dead_after_micros = 1'000'000;
    model.add_partitions(1 + random() % 12);
    for (const auto& [id, partition] : model.state.partitions) {
      model.bytes[id] = kBytesGainMin / 8 << random() % 7;
    }
    for (int act = 0; act < 12; ++act) {
      const uint64_t node = 1 + random() % model.state.next_node_id().value;
      switch (random() % 5) {
        case 0:
          if (model.state.nodes.size() < 8) model.add_node(std::string(1, static_cast<char>('a' + random() % 3)));
          break;
        case 1: {
          auto allowed = plan_changes(model.state, DecommissionNode{model::NodeId(node)},
                                      [&](model::NodeId id) { return !model.dead.contains(id.value); });
          if (allowed.ok()) model.submit(DecommissionNode{model::NodeId(node)});
          break;
        }
        case 2:
          if (model.dead.size() < 2) model.dead.insert(node);
          break;
        case 3:
          model.dead.erase(node);
          break;
        default:
          break;
      }
      for (uint64_t rounds = random() % 6; rounds > 0; --rounds) model.round();
    }
    model.dead.clear();
    model.settle();
    for (const auto& [id, record] : model.state.nodes) {
      if (record.phase == NodePhase::kLeaving) model.dead.insert(id.value);  // stopped, now that it holds nothing
    }
    model.settle();
    for (const auto& [id, record] : model.state.nodes) EXPECT_EQ(record.phase, NodePhase::kMember) << id.value;
    std::set<std::string> zones;
    for (const auto& [id, record] : model.state.nodes) zones.insert(record.zone);
    for (const auto& [id, partition] : model.state.partitions) {
      EXPECT_EQ(partition.replicas.size(), 3u);
      EXPECT_EQ(model.zones_of(partition), std::min<size_t>(zones.size(), 3));
      EXPECT_EQ(model.groups.at(id), wished_members(partition));
    }
    if (testing::Test::HasFailure()) return;
  }
}

}  // namespace
}  // namespace stator::cluster
