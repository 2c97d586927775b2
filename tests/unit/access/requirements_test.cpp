// Goal: a protection is required once all nodes have it, and stays required until a node reports that it was weakened.
#include "api/internal/requirements.h"

#include <gtest/gtest.h>

namespace stator::api {
namespace {

using model::Protection;
using model::Protections;

class RequirementsTest : public ::testing::Test {
 protected:
  // Returns the level of `which` that is required afterwards.
  std::string_view report(uint64_t node, std::string_view protections, Protection which, std::string_view weakened = "") {
    const ProtectionReport sent{node, Protections::parse(protections),
                                model::WeakenedProtections::parse(weakened).value_or(model::WeakenedProtections()), members_,
                                known_.value_or(stored_.required)};
    stored_ = apply_report(stored_, sent);
    EXPECT_EQ(apply_report(stored_, sent), stored_) << "a report that is repeated must change nothing";
    return stored_.required.level(which);
  }

  std::vector<uint64_t> members_{1, 2, 3};
  Requirements stored_;
  std::optional<Protections> known_;  // to a node whose copy of group 0 lags
};

TEST_F(RequirementsTest, EveryNodeConfirmsAWeakeningThatAnotherRegionReliesOn) {
  for (const uint64_t node : members_) report(node, "auth=on,tls=on", Protection::kAuth);
  stored_.regions["west"] = Protections::parse("auth=on");
  report(1, "auth=on", Protection::kTls, "tls");
  EXPECT_TRUE(stored_.unconfirmed.empty());

  known_ = stored_.required;
  report(1, "", Protection::kAuth, "auth");
  report(2, "auth=on", Protection::kAuth);
  EXPECT_EQ(stored_.unconfirmed, (std::set<uint64_t>{1, 2, 3}));
  known_.reset();
  report(1, "", Protection::kAuth, "auth");
  report(2, "auth=on", Protection::kAuth);
  EXPECT_EQ(stored_.unconfirmed, std::set<uint64_t>{3});
  EXPECT_EQ(stored_.announced.level(Protection::kAuth), "on");
  members_ = {1, 2};
  report(2, "auth=on", Protection::kAuth);
  EXPECT_TRUE(stored_.unconfirmed.empty());
  EXPECT_EQ(stored_.announced, Protections());
}

TEST_F(RequirementsTest, AClusterWithoutProtectionsStoresNothing) {
  report(1, "cluster-tls=unused", Protection::kAuth);
  EXPECT_EQ(stored_, Requirements());
}

TEST_F(RequirementsTest, TheWeakestLevelOfAllNodesIsRequired) {
  EXPECT_EQ(report(1, "audit=all", Protection::kAudit), "off");
  EXPECT_EQ(report(2, "audit=refused", Protection::kAudit), "off");
  EXPECT_EQ(report(3, "audit=all", Protection::kAudit), "refused");
  EXPECT_EQ(report(2, "audit=all", Protection::kAudit), "all");
}

TEST_F(RequirementsTest, ItRisesWhenTheLastWeakerNodeLeaves) {
  report(1, "auth=on", Protection::kAuth);
  EXPECT_EQ(report(2, "auth=on", Protection::kAuth), "off");
  members_ = {1, 2};
  EXPECT_EQ(report(1, "auth=on", Protection::kAuth), "on");
}

TEST_F(RequirementsTest, OnlyWhatIsNamedIsWeakenedAndOtherNodesDoNotRaiseItAgain) {
  for (const uint64_t node : members_) report(node, "tls=on,encrypt-data=on", Protection::kTls);
  EXPECT_EQ(report(1, "", Protection::kTls), "on");
  EXPECT_EQ(report(1, "", Protection::kTls, "tls"), "off");
  EXPECT_EQ(report(2, "tls=on,encrypt-data=on", Protection::kTls), "off");
  EXPECT_EQ(stored_.required.level(Protection::kEncryptData), "on");
}

TEST_F(RequirementsTest, WhatIsGivenUpHereIsNotRequiredOfOtherRegionsWhenItComesBack) {
  members_ = {1};
  report(1, "auth=on,tls=on,cluster-tls=required", Protection::kTls);
  stored_.regions["west"] = Protections::parse("auth=on,tls=on,cluster-tls=unused");
  report(1, "auth=on,cluster-tls=required", Protection::kTls, "tls");
  EXPECT_EQ(report(1, "auth=on,tls=on,cluster-tls=required", Protection::kTls), "on");
  EXPECT_EQ(stored_.regions["west"], Protections::parse("auth=on,cluster-tls=unused"));
}

TEST_F(RequirementsTest, ALevelThatIsUnusedMeetsEverythingAndRequiresNothing) {
  const Protections single = Protections::parse("cluster-tls=unused");
  EXPECT_TRUE(single.below(Protections::parse("cluster-tls=required")).empty());
  EXPECT_TRUE(Protections().below(single).empty());
  members_ = {1};
  EXPECT_EQ(report(1, "auth=on,cluster-tls=unused", Protection::kClusterTls), "off");
}

}  // namespace
}  // namespace stator::api
