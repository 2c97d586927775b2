// Goal: second attempts of reads come only after their wait and within their budget, and slow nodes are avoided for a while.
#include "actors/router/read_hedges.h"

#include <gtest/gtest.h>

namespace stator::actors {
namespace {

ReadHedges::Time hedge_time(int millis) { return ReadHedges::Time(std::chrono::milliseconds(millis)); }

TEST(ReadHedges, OnlyUnfinishedReadsAreDueAndOnlyOnce) {
  ReadHedges hedges;
  hedges.watch(ReadHedges::Size::kPage, hedge_time(0), [] {});
  hedges.forget(hedges.watch(ReadHedges::Size::kItem, hedge_time(0), [] {}));
  hedges.watch(ReadHedges::Size::kItem, hedge_time(0), [] {});
  EXPECT_EQ(hedges.take_due(hedge_time(49)).size(), 0U);
  EXPECT_EQ(hedges.take_due(hedge_time(50)).size(), 1U);
  EXPECT_EQ(hedges.take_due(hedge_time(249)).size(), 0U);
  EXPECT_EQ(hedges.take_due(hedge_time(250)).size(), 1U);
}

TEST(ReadHedges, WhenAllReadsAreLateOneInTwentyIsRepeated) {
  ReadHedges hedges;
  const auto repeated_of = [&](int reads, ReadHedges::Size size) {
    for (int i = 0; i < reads; ++i) hedges.watch(size, hedge_time(0), [] {});
    return hedges.take_due(hedge_time(500)).size();
  };
  EXPECT_EQ(repeated_of(1000, ReadHedges::Size::kPage), 16U);
  EXPECT_EQ(repeated_of(1000, ReadHedges::Size::kItem), 256U) << "gets do not pay for pages";
  EXPECT_EQ(repeated_of(1000, ReadHedges::Size::kItem), 50U);
  EXPECT_EQ(hedges.take_due(hedge_time(1500)).size(), 2U) << "and one of each size a second";
}

TEST(ReadHedges, ANodeThatStaysSlowIsAvoidedForLonger) {
  ReadHedges hedges;
  const model::NodeId node(2);
  int now = 0;
  for (const int pause : {1000, 2000, 4000, 8000, 8000}) {
    hedges.mark_slow(node, hedge_time(now));
    hedges.mark_slow(node, hedge_time(now + 1));
    EXPECT_FALSE(hedges.is_slow(model::NodeId(3), hedge_time(now)));
    now += pause;
    EXPECT_TRUE(hedges.is_slow(node, hedge_time(now - 1)));
    EXPECT_FALSE(hedges.is_slow(node, hedge_time(now)));
  }
  hedges.mark_slow(node, hedge_time(60'000));
  EXPECT_FALSE(hedges.is_slow(node, hedge_time(61'000)));
}

}  // namespace
}  // namespace stator::actors
