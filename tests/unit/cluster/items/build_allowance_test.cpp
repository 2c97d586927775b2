// Goal: a build reads as much for free as its partition grows, so it ends, and no more than that, so the budget still paces it.
#include "cluster/items/build_allowance.h"

#include <gtest/gtest.h>

namespace stator::cluster {
namespace {

TEST(BuildAllowance, CountsOnlyTheGrowthSinceItsReset) {
  BuildAllowance allowance;
  allowance.follow(5000);
  allowance.reset(7000);
  EXPECT_EQ(allowance.left(), 0U);
  allowance.follow(7300);
  allowance.follow(7300);
  EXPECT_EQ(allowance.left(), 300U);
  EXPECT_FALSE(allowance.covers_a_piece());
  allowance.follow(7000 + BuildAllowance::kPieceMin);
  EXPECT_TRUE(allowance.covers_a_piece());
}

TEST(BuildAllowance, SmallInsertsDoNotPayForLargeItems) {
  BuildAllowance allowance;
  allowance.follow(600);
  allowance.spend(400'000);
  allowance.follow(400'000);
  EXPECT_EQ(allowance.left(), 0U);
  allowance.follow(400'600);
  EXPECT_EQ(allowance.left(), 600U);
}

TEST(BuildAllowance, ABuildThatWaitsSavesOnlySoMuch) {
  BuildAllowance allowance;
  allowance.follow(uint64_t{1} << 40U);
  EXPECT_EQ(allowance.left(), static_cast<uint64_t>(BuildAllowance::kMax));
}

}  // namespace
}  // namespace stator::cluster
