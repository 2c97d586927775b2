// Goal: the rate of background work settles where clients begin to notice it, every class of work gets its minimum, and only
// waits for other work count.
#include "os/background_budget.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <random>

#include "os/client_delays.h"
#include "os/once_value.h"
#include "os/request_trace.h"
#include "tests/simulation/seeds.h"

namespace stator::os {
namespace {

using std::chrono::milliseconds;

// A machine on which one request in a hundred is late at the rate `spare`, and many more above it.
struct LoadedMachine {
  std::mt19937_64 random;
  uint64_t requests_per_period = 0;
  BackgroundRate rate = {};

  // Returns the rate in each period, divided by `spare`, in ascending order.
  std::vector<double> run(double spare, int periods) {
    std::vector<double> shares;
    for (int i = 0; i < periods; ++i) {
      shares.push_back(rate.per_second() / spare);
      std::binomial_distribution<uint64_t> late(requests_per_period, std::min(0.01 * std::pow(shares.back(), 3), 1.0));
      rate.update({late(random), requests_per_period}, static_cast<WorkUnits>(rate.per_second() / 10));
    }
    std::ranges::sort(shares);
    return shares;
  }
};

TEST(BackgroundRate, SettlesAtWhatClientsLeaveAndFollowsChanges) {
  const auto seeds = simulation::Seeds::of_environment(100);
  for (uint64_t seed = seeds.first; seed < seeds.first + seeds.count; ++seed) {
    LoadedMachine machine{std::mt19937_64(seed), uint64_t{100} << (seed % 8)};
    for (int change = 0; change < 4; ++change) {
      const double spare = std::uniform_real_distribution(20e6, 500e6)(machine.random);
      machine.run(spare, 100);
      const std::vector<double> shares = machine.run(spare, 600);
      ASSERT_GT(shares[30], 0.6) << "seed " << seed;
      ASSERT_LT(shares[570], 1.5) << "seed " << seed;
    }
  }
}

TEST(BackgroundRate, KeepsItsMinimumAndIsUnlimitedOnceClientsHaveLeft) {
  BackgroundRate rate;
  for (int i = 0; i < 20; ++i) rate.update({10, 10}, 1'000'000);
  EXPECT_EQ(rate.per_second(), BackgroundRate::kMin);
  for (int i = 0; i < 9; ++i) rate.update({}, 1'000'000);
  EXPECT_EQ(rate.per_second(), BackgroundRate::kMin) << "this may be a stall";
  rate.update({}, 1'000'000);
  EXPECT_EQ(rate.per_second(), BackgroundRate::kMax);
}

TEST(BackgroundRate, NewWorkStartsModeratelyAndSpeedsUpQuickly) {
  BackgroundRate rate;
  for (int i = 0; i < 1000; ++i) rate.update({0, 5}, 100'000);
  EXPECT_EQ(rate.per_second(), BackgroundRate::kInitial);
  for (int i = 0; i < 10; ++i) rate.update({0, 5}, i % 5 == 0 ? 256'000 : 0);  // its commits are slow
  EXPECT_EQ(rate.per_second(), BackgroundRate::kMax);
}

TEST(BackgroundRate, AFewRequestsHoldItDownOnlyIfManyOfThemAreLate) {
  const auto rate_after = [](const std::vector<model::LateRequests>& periods) {
    BackgroundRate rate;
    for (int i = 0; i < 200; ++i) {
      for (const model::LateRequests& requests : periods) rate.update(requests, 1'000'000);
    }
    return rate.per_second();
  };
  EXPECT_EQ(rate_after({{2, 5}, {0, 5}, {0, 5}, {0, 5}}), BackgroundRate::kMax);
  EXPECT_EQ(rate_after({{2, 5}}), BackgroundRate::kMin);
  EXPECT_EQ(rate_after({{1, 1}, {}, {}}), BackgroundRate::kMin) << "a single client that waits for each request";
}

TEST(BackgroundRate, RequestsThatAreLateAnywayDoNotHoldItDownUnlessMostAre) {
  for (const uint64_t late : {5U, 60U}) {
    BackgroundRate rate;
    for (int i = 0; i < 3000; ++i) rate.update({late, 100}, 0);
    for (int i = 0; i < 100; ++i) rate.update({late, 100}, static_cast<WorkUnits>(rate.per_second() / 10));
    EXPECT_EQ(rate.per_second(), late == 5 ? BackgroundRate::kMax : BackgroundRate::kMin);
  }
}

// Returns the millions of units per second of doers that always have more work.
std::vector<double> shares_of(double rate, const std::vector<BackgroundClass>& doers) {
  constexpr WorkUnits kPiece = 200'000;
  BackgroundLedger ledger;
  ledger.set_rate(rate);
  std::vector<BackgroundLedger::Receipt> receipts(doers.size());
  std::vector<double> shares(doers.size());
  for (int step = 0; step < 100'000; ++step) {
    ledger.advance(milliseconds(1));
    for (size_t i = 0; i < doers.size(); ++i) {
      if (ledger.time_to_pay(doers[i], receipts[i]).count() != 0) continue;
      receipts[i] = ledger.spend(doers[i], kPiece);
      shares[i] += kPiece / 100e6;
    }
  }
  for (double& share : shares) share = std::round(share);
  return shares;
}

TEST(BackgroundLedger, RepairsComeFirstAndNothingStarves) {
  using enum BackgroundClass;
  using Shares = std::vector<double>;
  EXPECT_EQ(shares_of(90e6, {kJob, kJob, kJob}), (Shares{30, 30, 30}));
  EXPECT_EQ(shares_of(90e6, {kDeletion, kJob, kRepair}), (Shares{5, 8, 77}));
  EXPECT_EQ(shares_of(BackgroundRate::kMin, {kRepair, kVectors, kJob, kDeletion, kCompaction}), (Shares{32, 100, 8, 5, 5}));
}

TEST(BackgroundLedger, AJobWithSlowCommitsStillGetsItsMinimum) {
  BackgroundLedger ledger;
  ledger.set_rate(BackgroundRate::kMin);
  const auto piece_after = [&](milliseconds commit_time) {
    for (int i = 0; i < 100; ++i) {
      ledger.advance(commit_time);
      const auto receipt = ledger.spend(BackgroundClass::kJob, ledger.piece());
      while (ledger.time_to_pay(BackgroundClass::kJob, receipt).count() != 0) ledger.advance(milliseconds(1));
    }
    return static_cast<double>(ledger.piece());
  };
  EXPECT_NEAR(piece_after(milliseconds(200)), BackgroundRate::kMin / 5, 1000);
  EXPECT_EQ(piece_after(milliseconds(2)), 256e3);
}

TEST(BackgroundLedger, IdleTimeIsNotSavedUp) {
  BackgroundLedger ledger;
  ledger.set_rate(10e6);
  ledger.advance(std::chrono::hours(1000));
  EXPECT_GT(ledger.time_to_pay(BackgroundClass::kJob, ledger.spend(BackgroundClass::kJob, 10'000'000)).count(), 0.9);
}

TEST(BackgroundBudget, WaitingWorkResumesWhenClientsLeave) {
  OnceValue<int> resumed;
  BackgroundBudget budget;
  Pacer pacer(&budget, BackgroundClass::kJob);
  pacer.spend(units_of_time(std::chrono::hours(1)));
  EXPECT_TRUE(pacer.try_start([] {}));
  EXPECT_FALSE(budget.limits(BackgroundClass::kJob));

  budget.update({1, 1});
  pacer.spend(units_of_time(std::chrono::hours(10)));
  EXPECT_FALSE(pacer.try_start([&] { resumed.set(1); }));
  EXPECT_FALSE(pacer.try_start([] { ADD_FAILURE() << "a pacer has one callback"; }));
  EXPECT_EQ(resumed.wait_for(milliseconds(10)), nullptr);
  for (int i = 0; i < 10; ++i) budget.update({});
  EXPECT_EQ(resumed.wait(), 1);
  EXPECT_EQ(pacer.pause().count(), 0);
}

TEST(ClientDelays, CountsLongWaitsAndFailuresAsLate) {
  ClientDelays delays;
  delays.add(ClientDelays::kToleratedWait);
  delays.add(2 * ClientDelays::kToleratedWait);
  delays.add_failure();
  EXPECT_EQ(delays.take(), (model::LateRequests{2, 3}));
  EXPECT_EQ(delays.take(), model::LateRequests{});
}

TEST(RequestWaits, ARequestsOwnWorkIsNoWait) {
  using enum model::RequestPhase;
  const WorkClock::time_point start;
  RequestTrace trace(start);
  trace.begin_wait(start + milliseconds(10));  // it was parsed
  trace.begin_wait(start + milliseconds(20));  // its second part is ready
  trace.enter(kDisk, start + milliseconds(22));
  trace.enter(kDisk, start + milliseconds(50));  // the second part starts after the first
  trace.enter(kQueue, start + milliseconds(60));
  trace.enter(kForwarding, start + milliseconds(90));  // the results were merged
  EXPECT_EQ(trace.longest_wait(), milliseconds(2));
}

TEST(RequestWaits, AWaitOnTheLeaderCountsOnTheClientsNodeButTheDistanceDoesNot) {
  const WorkClock::time_point start;
  RequestTrace remote(start), local(start);
  remote.add_wait(milliseconds(3));
  remote.add_wait(milliseconds(1));
  local.enter(model::RequestPhase::kForwarding, start);
  local.returned(remote.times(start + milliseconds(5)), start + milliseconds(80));
  EXPECT_EQ(local.longest_wait(), milliseconds(3));
}

}  // namespace
}  // namespace stator::os
