// Goal: a table's capacity follows what it consumes: up after two minutes above the target, down after fifteen well below it,
// never beyond its bounds, and never down by what is not known. Time is the test's.
#include "cluster/capacity/scaling_plan.h"

#include <utility>

#include "model/calendar.h"
#include "tests/unit/cluster/cluster_testing.h"

namespace stator::cluster {
namespace {

const std::string kWriteTarget = "table/Tab|dynamodb:table:WriteCapacityUnits";
constexpr uint64_t kMinute = 60 * kSecond;

class ScalingPlan : public ::testing::Test {
 protected:
  ScalingPlan() {
    target_.resource = "table/Tab";
    target_.dimension = "dynamodb:table:WriteCapacityUnits";
    target_.min = 5;
    target_.max = 100;
    target_.created = model::Stamp{kNow};
    target_.policy = api::ScalingPolicy{"p", "id", 70};
    ledger_.receive(kNode, CapacityUses{});
  }

  // A minute in which the table consumes so many write units a second; what is planned then is done.
  void minute(double units) {
    written_ += static_cast<uint64_t>(units * 2 * 60);
    ledger_.receive(kNode, CapacityUses{{{table_.id}, 0, written_}});
    ledger_.end_minute(60);
    now_ += kMinute;
    look();
  }
  void look() {
    ClusterState state;
    table_.billing_mode = model::BillingMode::kProvisioned;
    state.tables.put(table_);
    state.documents.apply(api::put_scalable_target(target_));
    cause_.clear();
    for (const api::ScalingStep& step : plan_scaling(state, ledger_, model::Stamp{now_})) {
      EXPECT_EQ(step.target, kWriteTarget);
      if (!step.action.empty()) {
        ++actions_;
        continue;
      }
      (step.units > units() ? target_.grown : target_.shrunk) = model::Stamp{now_};
      table_.throughput.write_units = step.units;
      cause_ = step.cause;
    }
  }
  uint64_t units() const { return table_.throughput.write_units; }

  static constexpr model::NodeId kNode{1};
  api::ScalableTarget target_;
  model::Table table_ = [] {
    model::Table table = test_table();
    table.throughput.read_units = table.throughput.write_units = 10;
    return table;
  }();
  CapacityLedger ledger_;
  uint64_t now_ = kNow, written_ = 0;
  std::string cause_;
  int actions_ = 0;
};

TEST_F(ScalingPlan, GrowsAfterTwoMinutesAboveTheTarget) {
  minute(14);
  EXPECT_EQ(units(), 10u) << "a burst";
  minute(6);
  minute(14);
  EXPECT_EQ(units(), 10u) << "two, but not one after the other";
  minute(7);
  EXPECT_EQ(units(), 10u) << "at the target, not above";
  minute(13);
  minute(14);
  EXPECT_EQ(units(), 20u) << "14 are 70 % of 20";
  EXPECT_EQ(cause_, "consumed capacity was above the target for 2 minutes, by policy p");
  look();
  EXPECT_EQ(units(), 20u);
  minute(1'000);
  minute(1'000);
  EXPECT_EQ(units(), 100u) << "the most that it may have";
  minute(1'000);
  EXPECT_EQ(cause_, "");
}

TEST_F(ScalingPlan, ShrinksAfterFifteenMinutesWellBelowIt) {
  table_.throughput.write_units = 100;
  for (int i = 0; i < 14; ++i) minute(40);
  EXPECT_EQ(units(), 100u);
  minute(55);
  for (int i = 0; i < 14; ++i) minute(i == 3 ? 42 : 20);
  EXPECT_EQ(units(), 100u) << "55 are less than 70 %, and not 20 points less";
  minute(20);
  EXPECT_EQ(units(), 60u) << "42, the most of these minutes, are 70 % of it";
  for (int i = 0; i < 15; ++i) minute(0);
  EXPECT_EQ(units(), 5u) << "the least that it may have";
}

TEST_F(ScalingPlan, BoundsHoldAtOnce) {
  target_.min = 30;
  look();
  EXPECT_EQ(units(), 30u);
  EXPECT_EQ(cause_, "minimum capacity was set to 30");
  target_.min = 1;
  target_.max = 7;
  look();
  EXPECT_EQ(units(), 7u);
  target_.policy.reset();
  target_.max = 3;
  look();
  EXPECT_EQ(units(), 7u) << "without a policy nothing is scaled";
}

TEST_F(ScalingPlan, ScheduledActionsComeDue) {
  target_.policy.reset();
  api::ScheduledAction action{"nightly", "id", "rate(2 minutes)"};
  action.ran = model::Stamp{kNow};
  target_.scheduled = {action};
  minute(0);
  EXPECT_EQ(actions_, 0);
  minute(0);
  EXPECT_EQ(actions_, 1);
  target_.scheduled_suspended = true;
  minute(0);
  EXPECT_EQ(actions_, 1);
  target_.min = 12;
  look();
  EXPECT_EQ(units(), 12u) << "the bounds hold without a policy, too";
}

TEST_F(ScalingPlan, ScheduledActionsFollowTheirTimeZone) {
  target_.policy.reset();
  // Tokyo is nine hours ahead of UTC.
  const model::CivilTime local = model::to_civil_time(model::Stamp{kNow}.seconds() + 9 * model::kSecondsPerHour + 120);
  api::ScheduledAction action{"daily", "id",
                              "cron(" + std::to_string(local.minute) + " " + std::to_string(local.hour) + " * * ? *)"};
  action.ran = model::Stamp{kNow};
  action.zone = "Asia/Tokyo";
  target_.scheduled = {action};
  minute(0);
  EXPECT_EQ(actions_, 0);
  minute(0);
  EXPECT_EQ(actions_, 1);
}

TEST_F(ScalingPlan, WhatIsSwitchedOffStays) {
  target_.out_suspended = true;
  for (int i = 0; i < 3; ++i) minute(50);
  EXPECT_EQ(units(), 10u);
  target_.out_suspended = false;
  target_.policy->disables_in = true;
  for (int i = 0; i < 20; ++i) minute(0);
  EXPECT_EQ(units(), 10u);
  target_.policy->disables_in = false;
  target_.in_suspended = true;
  minute(0);
  EXPECT_EQ(units(), 10u);
  target_.in_suspended = false;
  minute(0);
  EXPECT_EQ(units(), 5u);
}

TEST_F(ScalingPlan, CooldownsAreWaitedFor) {
  target_.policy->out_cooldown = 300;
  minute(10);
  minute(10);
  EXPECT_EQ(units(), 15u);
  for (int i = 0; i < 4; ++i) minute(30);
  EXPECT_EQ(units(), 15u);
  minute(30);
  EXPECT_EQ(units(), 43u);
}

TEST_F(ScalingPlan, NothingWaitsForTimesFromBeforeTheClockWasSetBack) {
  const model::Stamp ahead{kNow + 60 * kMinute};
  target_.created = table_.created = target_.grown = ahead;
  minute(14);
  minute(14);
  EXPECT_EQ(units(), 20u);

  const model::CivilTime soon = model::to_civil_time(model::Stamp{now_ + 2 * kMinute}.seconds());
  target_.scheduled = {{"often", "1", "rate(5 minutes)"}, {"hourly", "2", "cron(" + std::to_string(soon.minute) + " * * * ? *)"}};
  for (api::ScheduledAction& action : target_.scheduled) action.ran = ahead;
  minute(14);
  EXPECT_EQ(std::exchange(actions_, 0), 1);
  target_.scheduled.front().ran = model::Stamp{now_};
  minute(14);
  EXPECT_EQ(actions_, 1);
}

TEST_F(ScalingPlan, DoesNotShrinkByWhatIsNotKnown) {
  for (int i = 0; i < 10; ++i) minute(0);
  ledger_.receive(model::NodeId(2), std::nullopt);  // a node of a version that does not count
  for (int i = 0; i < 15; ++i) minute(0);
  EXPECT_EQ(units(), 10u);
  minute(0);
  EXPECT_EQ(units(), 5u);
  // A table that was created again: nothing is known of the earlier one.
  table_.throughput.write_units = 10;
  table_.created = model::Stamp{now_};
  for (int i = 0; i < 14; ++i) minute(0);
  EXPECT_EQ(units(), 10u);
  minute(0);
  EXPECT_EQ(units(), 5u);
}

TEST(CapacityLedger, AddsUpWhatNodesCount) {
  const CapacityOwner table{model::TableId(7)}, index{model::TableId(7), 2};
  CapacityLedger ledger;
  ledger.receive(model::NodeId(1), CapacityUses{{table, 1'000, 0}});  // of before
  ledger.receive(model::NodeId(2), CapacityUses{});
  ledger.receive(model::NodeId(1), CapacityUses{{table, 1'120, 120}, {index, 0, 240}});
  ledger.receive(model::NodeId(2), CapacityUses{{table, 120, 0}});
  ledger.receive(model::NodeId(1), CapacityUses{{table, 120, 0}});  // it has started again
  ledger.end_minute(60);
  EXPECT_EQ(ledger.minutes(table, false)[0].units, 3);
  EXPECT_EQ(ledger.minutes(table, true)[0].units, 1);
  EXPECT_EQ(ledger.minutes(index, true)[0].units, 2);
}

}  // namespace
}  // namespace stator::cluster
