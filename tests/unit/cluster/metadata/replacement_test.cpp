// Goal: a new folder replaces a node only if that node is gone, and every partition keeps a majority of its voters.
#include "cluster/metadata/replacement.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace stator::cluster {
namespace {

// One partition on nodes 1 to 3, without a leader. Node 3 is down.
class FolderReplacement : public ::testing::Test {
 protected:
  FolderReplacement() {
    model::Table table;
    table.id = partition_.table = model::TableId(1);
    table.name = "music";
    state_.tables.put(table);
    partition_.id = model::PartitionId(1);
    for (uint64_t number = 1; number <= 3; ++number) {
      const model::NodeId id(number);
      state_.nodes[id].id = id;
      state_.nodes[id].link_address = "old:1";
      partition_.replicas.push_back({model::ReplicaId(1000 + number), id});
      seen(number).live = number != 3;
    }
  }
  NodeSight& seen(uint64_t node) { return sight_.nodes[model::NodeId(node)]; }
  std::string claim_from(const std::string& address, bool approved = false) {
    state_.partitions.put(partition_);
    model::NodeIdentity claimant;
    claimant.id = model::NodeId(3);
    claimant.incarnation.fill(9);
    claimant.link_address = address;
    return why_not_replaced(state_, sight_, claimant, approved);
  }

  ClusterState state_;
  Partition partition_;
  Sight sight_;
};

TEST_F(FolderReplacement, WaitsUntilTheNodeIsGone) {
  EXPECT_EQ(claim_from("old:1"), "");
  EXPECT_THAT(claim_from("new:1"), ::testing::HasSubstr("may still be running"));
  EXPECT_EQ(claim_from("new:1", true), "");
  seen(3).silent_micros = 299'000'000;
  EXPECT_NE(claim_from("new:1"), "") << "no node ever counts as dead";
  sight_.replace_dead_after_micros = 300'000'000;
  EXPECT_NE(claim_from("new:1"), "");
  seen(3).silent_micros = 300'000'000;
  EXPECT_EQ(claim_from("new:1"), "");
  seen(3).live = true;
  EXPECT_THAT(claim_from("old:1"), ::testing::HasSubstr("is running at old:1"));
}

TEST_F(FolderReplacement, AReplicaThatIsBeingRebuiltIsNoCopy) {
  sight_.groups[partition_.id].members = wished_members(partition_);
  partition_.replicas[1].id = model::ReplicaId(2000);
  partition_.replicas[1].late = true;
  EXPECT_THAT(claim_from("old:1"), ::testing::HasSubstr("last complete copy"));
  sight_.groups.clear();
  EXPECT_THAT(claim_from("old:1"), ::testing::HasSubstr("last complete copy"));
  sight_.groups[partition_.id].members = wished_members(partition_);
  EXPECT_EQ(claim_from("old:1"), "");
}

TEST_F(FolderReplacement, ANodeThatIsDownIsNoCopy) {
  seen(2).live = false;
  EXPECT_THAT(claim_from("old:1"), ::testing::HasSubstr("last complete copy"));
  EXPECT_THAT(claim_from("new:1", true), ::testing::HasSubstr("last complete copy"));
}

}  // namespace
}  // namespace stator::cluster
