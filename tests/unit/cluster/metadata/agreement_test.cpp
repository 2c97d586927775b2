// Goal: the odd node reports a difference and yields, while a key rotation and a node of an earlier release are no differences.
#include "cluster/metadata/agreement.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/wire/init_messages.h"

namespace stator::cluster {
namespace {

NodeProfile retaining(const std::string& seconds) { return {{{"stream-retention", seconds}}, false, {}}; }
NodeProfile with_master_keys(const std::vector<std::string>& ids) { return {{}, true, ids}; }
NodeProfiles two_profiles(const NodeProfile& a, const NodeProfile& b) { return {{model::NodeId(2), a}, {model::NodeId(3), b}}; }

TEST(NodeAgreement, OnlyTheOddNodeReportsAndYields) {
  const NodeProfiles alike = two_profiles(retaining("100"), retaining("100"));
  EXPECT_THAT(describe_differences(retaining("9"), alike),
              ::testing::ElementsAre("runs with stream-retention 9, but nodes 2, 3 with 100"));
  EXPECT_TRUE(differs_from_majority(retaining("9"), alike, 3));
  EXPECT_FALSE(differs_from_majority(retaining("9"), alike, 4));

  const NodeProfiles mixed = two_profiles(retaining("100"), retaining("9"));
  EXPECT_TRUE(describe_differences(retaining("9"), mixed).empty());
  EXPECT_TRUE(has_shorter_retention(retaining("9"), mixed));
  EXPECT_FALSE(has_shorter_retention(retaining("100"), mixed));
  EXPECT_EQ(describe_differences(retaining("50"), mixed).size(), 1U);
  EXPECT_FALSE(differs_from_majority(retaining("50"), mixed, 3)) << "somebody has to lead";
}

TEST(NodeAgreement, AnEarlierReleaseAgreesWithEverything) {
  for (const NodeProfile& own : {retaining("9"), with_master_keys({"a"})}) {
    EXPECT_TRUE(describe_differences(own, two_profiles({}, {})).empty());
    EXPECT_FALSE(differs_from_majority(own, two_profiles({}, {}), 3));
  }
}

TEST(NodeAgreement, EachNodeNeedsTheKeyWithWhichTheOtherEncrypts) {
  const auto conflict = [](const std::vector<std::string>& own, const std::vector<std::string>& other) {
    return master_key_conflict(with_master_keys(own), model::NodeId(2), with_master_keys(other));
  };
  EXPECT_EQ(conflict({"old", "new"}, {"old"}), "");
  EXPECT_EQ(conflict({"new", "old"}, {"old", "new"}), "");
  EXPECT_EQ(conflict({"new", "old"}, {"old"}), "uses the master key new, which node 2 lacks");
  EXPECT_EQ(conflict({}, {"old"}), "lacks the master key old, which node 2 uses");
  const NodeProfile right = with_master_keys({"a"});
  const NodeProfile wrong = with_master_keys({"b"});
  EXPECT_EQ(describe_differences(wrong, two_profiles(right, right)).size(), 1U);
  EXPECT_TRUE(describe_differences(right, two_profiles(right, wrong)).empty());
}

TEST(NodeAgreement, AProfileCrossesTheWireWithinItsBounds) {
  IdentifyReply reply;
  reply.self.incarnation.fill(1);
  reply.profile = {{{"archive", "/a"}, {"throttling", "on"}}, true, {"a", "b"}};
  reply.awaits_leader = true;
  EXPECT_EQ(*decode_identify_reply(encode(reply)), reply);
  reply.profile.master_keys.resize(kProfileEntriesMax + 1);
  EXPECT_FALSE(decode_identify_reply(encode(reply)).ok());
}

}  // namespace
}  // namespace stator::cluster
