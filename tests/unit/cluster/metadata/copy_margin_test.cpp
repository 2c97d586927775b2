// Goal: a node withholds space only after a copy was abandoned for lack of it, more after each attempt, and not forever.
#include "cluster/metadata/copy_margin.h"

#include <gtest/gtest.h>

namespace stator::cluster {
namespace {

constexpr uint64_t kCopyEstimate = 3 * kCopyMarginBytesMin;

TEST(CopyMargin, ACopyThatCompletesCostsNothing) {
  CopyMargin margin;
  const model::ReplicaId copy(1);
  margin.stalled(copy, kCopyEstimate);
  EXPECT_EQ(margin.update({{copy, false}}, 0), 0U);
  EXPECT_EQ(margin.update({{copy, true}}, 1), 0U);
  EXPECT_EQ(margin.update({}, 2), 0U);
}

TEST(CopyMargin, GrowsWithEachAttemptAndExpires) {
  CopyMargin margin;
  margin.stalled(model::ReplicaId(1), kCopyEstimate);
  EXPECT_EQ(margin.update({}, 0), kCopyEstimate);
  margin.stalled(model::ReplicaId(2), kCopyEstimate);
  EXPECT_EQ(margin.update({}, 1), 3 * kCopyEstimate);
  EXPECT_EQ(margin.update({}, kCopyMarginMillis), 3 * kCopyEstimate);
  EXPECT_EQ(margin.update({}, kCopyMarginMillis + 1), 0U);
}

TEST(CopyMargin, CopiesThatStallTogetherAreOneAttempt) {
  CopyMargin margin;
  margin.stalled(model::ReplicaId(1), 0);
  margin.stalled(model::ReplicaId(2), 0);
  EXPECT_EQ(margin.update({{model::ReplicaId(2), false}}, 0), kCopyMarginBytesMin);
  margin.stalled(model::ReplicaId(2), 0);
  EXPECT_EQ(margin.update({}, 1), kCopyMarginBytesMin);
}

}  // namespace
}  // namespace stator::cluster
