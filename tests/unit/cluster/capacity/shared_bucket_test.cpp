// Goal: any node can use the throughput that the others leave, no node loses what a fixed share would give it, and all nodes
// together admit no more than the table has, whatever happens to leaders and messages.
#include "cluster/capacity/shared_bucket.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <vector>

#include "tests/unit/cluster/cluster_testing.h"

namespace stator::cluster {
namespace {

constexpr int64_t kTableUnits = 100;  // per second
constexpr uint64_t kTableRate = kTableUnits * TokenBucket::kRateOfUnit;
constexpr int64_t kTableBurst = kTableUnits * kBurstSeconds;

// Three nodes that lead the partitions of one table. Each request costs one unit, and the table gains one unit in each step.
class SharingNodes {
 public:
  static constexpr size_t kCount = 3;
  static constexpr uint64_t kStepMicros = kSecond / kTableUnits;

  explicit SharingNodes(const std::vector<size_t>& leaders) { set_leaders(leaders); }

  // As in Throttle, a node that leads nothing has the share of one partition.
  void set_leaders(const std::vector<size_t>& leaders) {
    leaders_ = leaders;
    for (size_t node = 0; node < kCount; ++node)
      nodes_[node].bucket.set_rates(kTableRate, kTableRate * std::max<size_t>(led_by(node), 1) / leaders.size(), now);
  }
  void restart(size_t node) {
    nodes_[node] = {SharedBucket({}, kTableRate, kTableRate, now)};
    set_leaders(leaders_);
  }
  void cut(size_t one, size_t other, bool is_cut = true) { cut_[one][other] = cut_[other][one] = is_cut; }
  void silence(size_t node, bool is_silent = true) {
    for (size_t other = 0; other < kCount; ++other) cut(node, other, is_silent);
  }

  bool request(size_t node) {
    if (!nodes_[node].bucket.admits(now)) return false;
    nodes_[node].bucket.take(2, now);
    ++admitted;
    return true;
  }
  void step() {
    now += kStepMicros;
    for (; !in_flight_.empty() && in_flight_.front().due <= now; in_flight_.pop_front()) {
      const Message& message = in_flight_.front();
      LimitReport& previous = nodes_[message.to].reports[message.from];
      nodes_[message.to].bucket.receive(message.use, previous, now);
      previous = {now, {message.use}};
    }
    for (size_t node = 0; node < kCount; ++node) {
      if ((now + (node * 7 * kStepMicros)) % kLimitReportMicros == 0) exchange(node);
    }
  }
  // Offers each leader three times the table's rate. Returns the highest excess() meanwhile.
  int64_t overload(uint64_t seconds) {
    int64_t highest = excess();
    for (const uint64_t end = now + (seconds * kSecond); now < end; step()) {
      for (size_t i = 0; i < 3 * kCount; ++i) {
        if (led_by(i % kCount) != 0) request(i % kCount);
      }
      highest = std::max(highest, excess());
    }
    return highest;
  }
  // The units that were admitted beyond the table's burst capacity and rate.
  int64_t excess() const { return admitted - kTableBurst - static_cast<int64_t>((now - kNow) / kStepMicros); }

  model::SeededRandom random;
  uint64_t lost_percent = 0;
  uint64_t now = kNow;
  int64_t admitted = 0;

 private:
  struct Node {
    SharedBucket bucket{{}, kTableRate, kTableRate, kNow};
    std::array<LimitReport, kCount> reports = {};
  };
  struct Message {
    uint64_t due;
    size_t from;
    size_t to;
    LimitUse use;
  };

  size_t led_by(size_t node) const { return static_cast<size_t>(std::ranges::count(leaders_, node)); }
  void exchange(size_t node) {
    std::vector<const LimitReport*> leaders;
    for (size_t peer = 0; peer < kCount; ++peer) {
      if (peer == node) continue;
      if (led_by(peer) != 0) leaders.push_back(&nodes_[node].reports[peer]);
      if (!cut_[node][peer] && random.below(100) >= lost_percent)
        in_flight_.push_back({now + (random.below(5) * kStepMicros), node, peer, nodes_[node].bucket.use(now)});
    }
    nodes_[node].bucket.renew_loan(leaders, now);
  }

  std::vector<size_t> leaders_;  // by partition
  std::array<Node, kCount> nodes_;
  std::array<std::array<bool, kCount>, kCount> cut_{};
  std::deque<Message> in_flight_;
};

// What two overloaded peers can admit in the second for which their reports may be late or lost.
constexpr int64_t kUnreportedUnits = 2 * 3 * kTableUnits;

TEST(SharedBucket, ANodeWithASmallShareSustainsNearlyTheWholeRate) {
  SharingNodes nodes({0, 1, 1, 1, 2, 2, 2, 2});
  nodes.overload(120);
  for (int i = 0; i < 10 * kTableUnits; ++i) nodes.step();
  for (int i = 0; i < 200 * kTableUnits; ++i, nodes.step()) {
    if (i % 20 != 0) ASSERT_TRUE(nodes.request(0)) << "step " << i;
  }
}

TEST(SharedBucket, AnOverloadedNodeGetsTheRestAndLeavesOthersTheirShare) {
  SharingNodes nodes({0, 1, 2});
  for (int i = 0; i < 400 * kTableUnits; ++i, nodes.step()) {
    for (int repeat = 0; repeat < 3; ++repeat) nodes.request(0);
    if (i % 4 == 0) ASSERT_TRUE(nodes.request(1)) << "step " << i;
    ASSERT_LE(nodes.excess(), 0);
  }
  EXPECT_GT(nodes.excess(), -3 * kTableUnits);
}

TEST(SharedBucket, AllNodesTogetherKeepToTheTableThroughFaults) {
  std::vector<size_t> leaders{0};
  SharingNodes nodes(leaders);
  nodes.lost_percent = 20;
  int64_t allowed = kUnreportedUnits;
  for (int round = 0; round < 60; ++round) {
    if (nodes.random.one_in(4)) leaders.push_back(0);  // a split
    for (size_t& leader : leaders) leader = nodes.random.below(SharingNodes::kCount);
    nodes.set_leaders(leaders);
    ASSERT_LE(nodes.overload(1 + nodes.random.below(10)), allowed) << "round " << round;
    if (!nodes.random.one_in(5)) continue;
    // A silent node loses its leaderships. What it admitted after its last report may never be charged.
    const size_t silent = nodes.random.below(SharingNodes::kCount);
    allowed += kTableUnits;
    nodes.silence(silent);
    std::ranges::replace(leaders, silent, (silent + 1) % SharingNodes::kCount);
    nodes.set_leaders(leaders);
    ASSERT_LE(nodes.overload(1 + nodes.random.below(30)), allowed) << "round " << round;
    if (nodes.random.one_in(2)) nodes.restart(silent);
    nodes.silence(silent, false);
    ASSERT_LE(nodes.overload(2), allowed) << "round " << round;
  }
  EXPECT_GT(nodes.excess(), -10 * kTableUnits) << "the faults have cost throughput";
}

TEST(SharedBucket, NobodyBorrowsBesideALeaderThatNeverReports) {
  SharingNodes nodes({0, 1, 2});
  nodes.silence(2);
  EXPECT_LE(nodes.overload(200), 3) << "each node may owe one request";
  EXPECT_GE(nodes.excess(), -3);
}

TEST(SharedBucket, ALeaderThatFallsSilentCanOnlySpendItsShareOnceMore) {
  SharingNodes nodes({0, 1, 2});
  for (int i = 0; i < 200 * kTableUnits; ++i, nodes.step()) {
    for (int repeat = 0; repeat < 3; ++repeat) nodes.request(0);
  }
  nodes.silence(2);
  EXPECT_LE(nodes.overload(600), (2 * kTableBurst / 3) + kUnreportedUnits) << "what the first node had borrowed";
  const int64_t excess = nodes.excess();
  EXPECT_LE(nodes.overload(100), excess + 3);
}

TEST(SharedBucket, AThirdNodeBridgesABrokenLink) {
  SharingNodes nodes({0, 1, 2});
  for (int i = 0; i < 200 * kTableUnits; ++i, nodes.step()) {
    for (int repeat = 0; repeat < 3; ++repeat) nodes.request(0);
  }
  nodes.cut(1, 2);
  EXPECT_LE(nodes.overload(200), kUnreportedUnits);
}

TEST(SharedBucket, ANodeGetsItsFixedShareUnlessTheTableIsExhausted) {
  SharingNodes nodes({0, 1, 2});
  nodes.lost_percent = 20;
  TokenBucket table(kTableRate, kNow);
  std::vector<TokenBucket> fixed(SharingNodes::kCount, TokenBucket(kTableRate / 3, kNow));
  std::array<uint64_t, SharingNodes::kCount> percent{};
  std::array<int, SharingNodes::kCount> behind{};  // the two may admit different requests, but not fewer
  for (int i = 0; i < 900 * kTableUnits; ++i, nodes.step()) {
    for (size_t node = 0; node < SharingNodes::kCount; ++node) {
      if (i % (30 * kTableUnits) == 0) percent[node] = nodes.random.one_in(2) ? 0 : nodes.random.below(300);
      for (int repeat = 0; repeat < 3; ++repeat) {
        if (nodes.random.below(300) >= percent[node]) continue;
        const bool has_units = table.level(nodes.now) > static_cast<int64_t>(kTableRate * kSecond);
        const bool by_fixed_share = fixed[node].admits(nodes.now);
        const bool admitted = nodes.request(node);
        if (by_fixed_share) fixed[node].take(2, nodes.now);
        if (admitted) table.take(2, nodes.now);
        if (has_units) behind[node] = std::max(0, behind[node] + int{by_fixed_share} - int{admitted});
        ASSERT_LE(behind[node], 1) << "step " << i;
      }
    }
  }
}

TEST(SharedBucket, UseAtAnEarlierRateIsNotChargedAtALowerOne) {
  SharedBucket busy({}, 1000 * kTableRate, 1000 * kTableRate, kNow);
  SharedBucket other = busy;
  busy.take(100 * kTableBurst, kNow);
  other.set_rates(kTableRate, kTableRate, kNow);
  const LimitReport first{kNow, {busy.use(kNow)}};
  EXPECT_FALSE(other.receive(first.uses[0], {}, kNow));
  busy.set_rates(kTableRate, kTableRate, kNow);
  busy.take(2, kNow);
  EXPECT_TRUE(other.receive(busy.use(kNow), first, kNow));
  EXPECT_EQ(other.use(kNow).level, busy.use(kNow).level);
}

TEST(SharedBucket, ANodeThatHasJustLearnedOfATableIsNotChargedItsHistory) {
  SharedBucket busy({}, kTableRate, kTableRate, kNow);
  uint64_t now = kNow;
  for (int second = 0; second < 3600; ++second, now += kSecond) busy.take(kTableUnits, now);
  SharedBucket late({}, kTableRate, kTableRate, now);
  late.receive(busy.use(now), /*previous=*/{now - kLimitReportMicros, {}}, now);
  EXPECT_EQ(late.use(now).level, busy.use(now).level);
}

TEST(SharedBucket, AbsurdFiguresCloseTheBucketForNoLongerThanADebt) {
  for (const uint64_t age : {uint64_t{0}, UINT64_MAX}) {
    SharedBucket bucket({}, kTableRate, kTableRate, kNow);
    bucket.receive({{}, kTableRate, UINT64_MAX, age, INT64_MIN}, {}, kNow);
    EXPECT_FALSE(bucket.admits(kNow));
    EXPECT_TRUE(bucket.admits(kNow + (kBurstSeconds * kSecond) + 1));
  }
}

}  // namespace
}  // namespace stator::cluster
