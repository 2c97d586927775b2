// A clock that is more than a second from its peers' median is astray; one wrong peer does not make it so.
#include "cluster/metadata/clock_watch.h"

#include <gtest/gtest.h>

#include <map>

#include "model/ids.h"

namespace stator::cluster {
namespace {

constexpr int64_t kSecond = 1'000'000;
constexpr int64_t kWall = 1'700'000'000 * kSecond;
constexpr int64_t kSteady = 5'000 * kSecond;

struct Clocks {
  void heard(model::NodeId peer, int64_t wall, int64_t steady) { peers[peer].heard(wall, steady); }
  bool is_too_far(int64_t wall, int64_t steady) const { return watch().is_too_far(wall, steady); }
  int64_t right_time(int64_t wall, int64_t steady) const { return watch().right_time(wall, steady); }
  ClockWatch watch() const {
    std::vector<int64_t> distances;
    for (const auto& [id, clock] : peers) distances.push_back(clock.distance().value());
    return ClockWatch(distances);
  }

  std::map<model::NodeId, PeerClock> peers;
};

TEST(ClockWatch, WithoutPeersThereIsNothingToCompare) { EXPECT_FALSE(Clocks().is_too_far(kWall, kSteady)); }

TEST(ClockWatch, ASecondFromTheOnlyPeerIsTheLimit) {
  Clocks watch;
  watch.heard(model::NodeId(2), kWall + kSecond, kSteady);
  EXPECT_FALSE(watch.is_too_far(kWall, kSteady));
  EXPECT_TRUE(watch.is_too_far(kWall - 1, kSteady));
  EXPECT_FALSE(watch.is_too_far(kWall + 2 * kSecond, kSteady));
  EXPECT_TRUE(watch.is_too_far(kWall + 2 * kSecond + 1, kSteady));
}

TEST(ClockWatch, OneWrongPeerOfTwoDoesNotAccuseTheOthers) {
  Clocks watch;
  watch.heard(model::NodeId(2), kWall, kSteady);
  watch.heard(model::NodeId(3), kWall + 60 * kSecond, kSteady);
  EXPECT_FALSE(watch.is_too_far(kWall, kSteady));
  Clocks wrong;  // as node 3 sees it
  wrong.heard(model::NodeId(1), kWall, kSteady);
  wrong.heard(model::NodeId(2), kWall, kSteady);
  EXPECT_TRUE(wrong.is_too_far(kWall + 60 * kSecond, kSteady));
}

TEST(ClockWatch, TheMedianOfThreeDecides) {
  Clocks watch;
  watch.heard(model::NodeId(2), kWall - 60 * kSecond, kSteady);
  watch.heard(model::NodeId(3), kWall, kSteady);
  watch.heard(model::NodeId(4), kWall + 60 * kSecond, kSteady);
  EXPECT_FALSE(watch.is_too_far(kWall, kSteady));
  EXPECT_TRUE(watch.is_too_far(kWall + 2 * kSecond, kSteady));
}

TEST(ClockWatch, AJumpOfTheOwnClockIsSeenLater) {
  Clocks watch;
  watch.heard(model::NodeId(2), kWall, kSteady);
  EXPECT_FALSE(watch.is_too_far(kWall + 3600 * kSecond, kSteady + 3600 * kSecond));
  EXPECT_TRUE(watch.is_too_far(kWall + 3605 * kSecond, kSteady + 3600 * kSecond));
}

TEST(ClockWatch, ClocksThatAreSetTogetherAgreeAgain) {
  Clocks watch;
  for (const uint64_t peer : {2, 3}) watch.heard(model::NodeId(peer), kWall, kSteady);
  for (const uint64_t peer : {2, 3}) watch.heard(model::NodeId(peer), kWall + 61 * kSecond, kSteady + kSecond);
  EXPECT_FALSE(watch.is_too_far(kWall + 61 * kSecond, kSteady + kSecond)) << "forward: at once";
  // Back: once what was heard before is too old.
  int64_t steady = kSteady + kSecond;
  for (; steady <= kSteady + kSecond + 2 * kClockHeardMicros; steady += kSecond / 10) {
    for (const uint64_t peer : {2, 3}) watch.heard(model::NodeId(peer), kWall + (steady - kSteady), steady);
  }
  EXPECT_FALSE(watch.is_too_far(kWall + (steady - kSteady), steady));
  EXPECT_TRUE(watch.is_too_far(kWall + 60 * kSecond + (steady - kSteady), steady));
}

// What was held up on its way (this process stood still, say) tells an old time.
TEST(ClockWatch, WhatComesLateDoesNotMakeAClockSlow) {
  Clocks watch;
  watch.heard(model::NodeId(2), kWall, kSteady);
  watch.heard(model::NodeId(2), kWall + kSecond, kSteady + 9 * kSecond);  // 8 s on its way
  watch.heard(model::NodeId(2), kWall + 9 * kSecond, kSteady + 9 * kSecond);
  EXPECT_FALSE(watch.is_too_far(kWall + 9 * kSecond, kSteady + 9 * kSecond));
}

TEST(ClockWatch, AProcessThatWasPausedDoesNotBlameItsClock) {
  Clocks watch;
  for (const uint64_t peer : {2, 3}) watch.heard(model::NodeId(peer), kWall, kSteady);
  for (const uint64_t peer : {2, 3}) watch.heard(model::NodeId(peer), kWall + kSecond, kSteady + 60 * kSecond);
  EXPECT_FALSE(watch.is_too_far(kWall + 60 * kSecond, kSteady + 60 * kSecond));
  EXPECT_EQ(watch.right_time(kWall + 60 * kSecond, kSteady + 60 * kSecond), kWall + 60 * kSecond);
}

TEST(ClockWatch, TheRightTimeIsTheOwnClocksUnlessThatIsAstray) {
  Clocks watch;
  EXPECT_EQ(watch.right_time(kWall, kSteady), kWall);
  watch.heard(model::NodeId(2), kWall - 100, kSteady);
  EXPECT_EQ(watch.right_time(kWall + 60 * kSecond, kSteady), kWall + 60 * kSecond) << "either may be wrong";
  watch.heard(model::NodeId(3), kWall + 100, kSteady);
  EXPECT_EQ(watch.right_time(kWall + kSecond, kSteady), kWall + kSecond);
  EXPECT_EQ(watch.right_time(kWall + 3600 * kSecond, kSteady), kWall + 100);
  EXPECT_EQ(watch.right_time(kWall - 3600 * kSecond, kSteady), kWall - 100);
  EXPECT_EQ(watch.right_time(kWall - 3600 * kSecond, kSteady + 7), kWall + 7 - 100) << "it goes on";
}

TEST(ClockWatch, TheMedianTimeAlsoCorrectsASmallError) {
  Clocks clocks;
  clocks.heard(model::NodeId(2), kWall - 100, kSteady);
  EXPECT_EQ(clocks.watch().median_time(kWall + 800'000, kSteady), kWall + 800'000) << "either may be wrong";
  clocks.heard(model::NodeId(3), kWall + 100, kSteady);
  EXPECT_EQ(clocks.watch().median_time(kWall + 800'000, kSteady), kWall + 100);
  EXPECT_EQ(clocks.watch().median_time(kWall, kSteady), kWall);
}

TEST(ClockWatch, TheMedianFollowsPeersThatChangeAndGo) {
  Clocks watch;
  const auto median = [&] { return watch.right_time(kWall + 3600 * kSecond, kSteady) - kWall; };
  for (uint64_t peer = 1; peer <= 61; ++peer) watch.heard(model::NodeId(peer), kWall + static_cast<int64_t>(peer / 2), kSteady);
  EXPECT_EQ(median(), 15);
  for (uint64_t peer = 1; peer <= 10; ++peer) watch.heard(model::NodeId(peer), kWall + 100, kSteady);
  EXPECT_EQ(median(), 20);
  for (uint64_t peer = 1; peer <= 20; ++peer) watch.peers.erase(model::NodeId(peer));
  EXPECT_EQ(median(), 20);
  for (uint64_t peer = 21; peer <= 40; ++peer) watch.peers.erase(model::NodeId(peer));
  EXPECT_EQ(median(), 25);
}

}  // namespace
}  // namespace stator::cluster
