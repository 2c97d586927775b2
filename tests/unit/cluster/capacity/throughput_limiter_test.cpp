// Goal: the table, its indexes and the slices of both each limit what they should, each with its own reason; what one
// takes leaves the others alone; a node has the share of the table that it leads.
#include "cluster/capacity/throughput_limiter.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/cluster_testing.h"

namespace stator::cluster {
namespace {

constexpr KeySlice kFirst{model::PartitionId(1), 1};
constexpr KeySlice kSecond_{model::PartitionId(1), 2};
constexpr uint16_t kIndex = 3;
constexpr uint64_t kUnit = 2;  // in halves

model::Table provisioned(uint64_t read, uint64_t write) {
  model::Table table = test_table();
  table.billing_mode = model::BillingMode::kProvisioned;
  table.throughput.read_units = read;
  table.throughput.write_units = write;
  return table;
}
model::Table with_index(model::Table table, uint64_t read, uint64_t write) {
  model::GlobalIndex index;
  index.number = kIndex;
  index.name = "idx";
  index.throughput.read_units = read;
  index.throughput.write_units = write;
  table.global_indexes.push_back(index);
  return table;
}

std::string reason(const ThroughputLimiter::Refusal& refused) {
  return refused ? std::string(api::kThrottlingReasons[api::throttling_reason(*refused)]) : "admitted";
}
api::WriteCost cost(uint64_t table_units, uint64_t index_units = 0) {
  api::WriteCost cost{table_units * kUnit, {}};
  if (index_units != 0) cost.indexes.emplace_back(kIndex, index_units * kUnit);
  return cost;
}

ThroughputLimiter::Refusal take_write(ThroughputLimiter& limiter, KeySlice slice, const api::WriteCost& cost, uint64_t now) {
  const std::string key{static_cast<char>(slice.hash_prefix >> 8U), static_cast<char>(slice.hash_prefix)};
  const api::ItemCost item{key, cost.table};
  return limiter.take_write(slice.partition, cost, {&item, 1}, now);
}

// Writes of one unit until one is refused.
uint64_t writes(ThroughputLimiter& limiter, uint64_t now, KeySlice slice = kFirst) {
  uint64_t done = 0;
  while (!limiter.refuse_write(slice, now) && !take_write(limiter, slice, cost(1), now)) ++done;
  return done;
}

TEST(ThroughputLimiter, AProvisionedTableHasItsBurstAndThenItsRate) {
  ThroughputLimiter limiter(provisioned(1, 2), {}, kNow);
  EXPECT_EQ(writes(limiter, kNow), 2 * kBurstSeconds);
  EXPECT_EQ(reason(limiter.refuse_write(kFirst, kNow)), "TableWriteProvisionedThroughputExceeded");
  EXPECT_EQ(writes(limiter, kNow + 10 * kSecond), 20u);
  // Reads are another matter: half a unit each where they are eventually consistent.
  uint64_t reads = 0;
  for (; !limiter.refuse_read(0, kFirst, kNow); ++reads) limiter.take_read(0, kFirst, 1, kNow);
  EXPECT_EQ(reads, 2 * kBurstSeconds);
  EXPECT_EQ(reason(limiter.refuse_read(0, kFirst, kNow)), "TableReadProvisionedThroughputExceeded");
}

TEST(ThroughputLimiter, OnDemandOnlyWhatIsSetLimitsATable) {
  model::Table table = test_table();
  ThroughputLimiter free(table, {}, kNow);
  EXPECT_EQ(writes(free, kNow), kPartitionWriteUnits * kBurstSeconds);  // the partition's
  EXPECT_EQ(reason(free.refuse_write(kFirst, kNow)), "TableWriteKeyRangeThroughputExceeded");
  table.on_demand = {0, 7};
  ThroughputLimiter limited(table, {}, kNow);
  EXPECT_EQ(writes(limited, kNow), 7 * kBurstSeconds);
  const auto refused = limited.refuse_write(kFirst, kNow);
  EXPECT_EQ(reason(refused), "TableWriteMaxOnDemandThroughputExceeded");
  EXPECT_TRUE(refused->on_demand);
  EXPECT_EQ(reason(limited.refuse_read(0, kFirst, kNow)), "admitted");
}

TEST(ThroughputLimiter, AHotSliceIsRefusedAndTheOthersGoOn) {
  ThroughputLimiter limiter(provisioned(100'000, 100'000), {}, kNow);
  limiter.take_read(0, kFirst, (kPartitionReadUnits * kBurstSeconds + 1) * kUnit, kNow);
  EXPECT_EQ(reason(limiter.refuse_read(0, kFirst, kNow)), "TableReadKeyRangeThroughputExceeded");
  EXPECT_EQ(reason(limiter.refuse_read(0, kSecond_, kNow)), "admitted");
  EXPECT_EQ(reason(limiter.refuse_write(kFirst, kNow)), "admitted");
  EXPECT_EQ(writes(limiter, kNow), kPartitionWriteUnits * kBurstSeconds);
  EXPECT_EQ(writes(limiter, kNow, kSecond_), kPartitionWriteUnits * kBurstSeconds);
}

TEST(ThroughputLimiter, OnePartitionSustainsTheWholeThroughputWithFewBuckets) {
  ThroughputLimiter limiter(provisioned(40'000, 40'000), {}, kNow);
  KeySlice slice = kFirst;
  for (uint64_t now = kNow; now < kNow + (2 * kBurstSeconds * kSecond); now += kSecond / 100) {
    ++slice.hash_prefix;
    ASSERT_FALSE(limiter.refuse_write(slice, now));
    ASSERT_FALSE(take_write(limiter, slice, cost(400), now));
    ASSERT_FALSE(limiter.slices().is_hot(slice, api::ThrottledAccess::kWrite, now));
    ASSERT_FALSE(limiter.refuse_read(0, std::nullopt, now));
    limiter.take_read(0, std::nullopt, 400 * kUnit, now);
    ASSERT_LE(limiter.slices().bucket_count(), 100U);
  }
}

TEST(ThroughputLimiter, EachItemOfATransactionIsChargedToItsOwnSlice) {
  ThroughputLimiter limiter(test_table(), {}, kNow);
  const uint64_t burst = kPartitionWriteUnits * kBurstSeconds;
  const std::vector<api::ItemCost> items{{"cold", kUnit}, {"hot", burst * kUnit}};
  ASSERT_FALSE(limiter.take_write(kFirst.partition, cost(burst + 1), items, kNow));
  EXPECT_FALSE(limiter.refuse_write(slice_of_key(kFirst.partition, "cold"), kNow));
  EXPECT_TRUE(limiter.refuse_write(slice_of_key(kFirst.partition, "hot, with another sort key"), kNow));
  EXPECT_FALSE(limiter.refuse_write(slice_of_key(model::PartitionId(2), "hot"), kNow)) << "a part that was split off";
}

TEST(SliceLimits, ASliceStaysHotWhileOthersComeAndGo) {
  constexpr auto kWrite = api::ThrottledAccess::kWrite;
  SliceLimits slices;
  slices.take(kFirst, kWrite, 10 * kPartitionWriteUnits * kUnit, kNow);
  for (uint16_t other = 2; other < 1000; ++other) slices.take({kFirst.partition, other}, kWrite, kUnit, kNow + (1000 * other));
  EXPECT_TRUE(slices.is_hot(kFirst, kWrite, kNow + kSecond));
  EXPECT_FALSE(slices.is_hot(kFirst, api::ThrottledAccess::kRead, kNow + kSecond));
  EXPECT_FALSE(slices.is_hot(kFirst, kWrite, kNow + (9 * kSecond)));
  EXPECT_FALSE(slices.is_idle(kNow + (9 * kSecond)));
  EXPECT_TRUE(slices.is_idle(kNow + (10 * kSecond)));
}

TEST(ThroughputLimiter, AnIndexWithoutThroughputRefusesTheWritesThatChangeIt) {
  ThroughputLimiter limiter(with_index(provisioned(10, 1'000), 1, 1), {}, kNow);
  EXPECT_FALSE(take_write(limiter, kFirst, cost(1, kBurstSeconds + 5), kNow));
  const auto refused = take_write(limiter, kFirst, cost(1, 1), kNow);
  EXPECT_EQ(reason(refused), "IndexWriteProvisionedThroughputExceeded");
  EXPECT_EQ(refused->index, "idx");
  EXPECT_EQ(refused->table, "Tab");
  EXPECT_FALSE(take_write(limiter, kFirst, cost(1), kNow)) << "that does not change it";
  EXPECT_TRUE(take_write(limiter, kFirst, cost(1, 1), kNow + 5 * kSecond));
  EXPECT_FALSE(take_write(limiter, kFirst, cost(1, 1), kNow + 5 * kSecond + 1)) << "the debt is paid";
}

TEST(ThroughputLimiter, AWriteThatAnIndexRefusesTakesNothing) {
  ThroughputLimiter limiter(with_index(provisioned(1, 1), 1, 1), {}, kNow);
  ASSERT_FALSE(take_write(limiter, kFirst, cost(0, kBurstSeconds), kNow));
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(take_write(limiter, kFirst, cost(1, 1), kNow));
  EXPECT_EQ(writes(limiter, kNow), kBurstSeconds);
}

TEST(ThroughputLimiter, ReadsOfAnIndexTakeOfTheIndexAlone) {
  ThroughputLimiter limiter(with_index(provisioned(1, 1), 2, 1), {}, kNow);
  limiter.take_read(kIndex, kSecond_, 2 * kBurstSeconds * kUnit, kNow);
  EXPECT_EQ(reason(limiter.refuse_read(kIndex, kSecond_, kNow)), "IndexReadProvisionedThroughputExceeded");
  EXPECT_EQ(reason(limiter.refuse_read(0, kFirst, kNow)), "admitted");
  ThroughputLimiter large(with_index(provisioned(1, 1), 100'000, 1), {}, kNow);
  large.take_read(kIndex, kSecond_, kPartitionReadUnits * kBurstSeconds * kUnit, kNow);
  EXPECT_EQ(reason(large.refuse_read(kIndex, kSecond_, kNow)), "IndexReadKeyRangeThroughputExceeded");
}

TEST(ThroughputLimiter, ANewerTableCountsAndAnOlderOneDoesNot) {
  model::Table table = with_index(provisioned(1, 1), 1, 1);
  ThroughputLimiter limiter(table, {}, kNow);
  EXPECT_EQ(writes(limiter, kNow), kBurstSeconds);
  model::Table more = table;
  more.schema_version = 2;
  more.throughput.write_units = 50;
  more.global_indexes.clear();
  limiter.configure(more, kNow);
  EXPECT_EQ(writes(limiter, kNow), 0u) << "what was used stays used";
  EXPECT_EQ(writes(limiter, kNow + kSecond), 50u);
  EXPECT_FALSE(take_write(limiter, kFirst, cost(0, 1'000'000), kNow)) << "the index is gone";
  EXPECT_FALSE(take_write(limiter, kFirst, cost(0, 1'000'000), kNow));
  limiter.configure(table, kNow + kSecond);
  EXPECT_EQ(writes(limiter, kNow + 2 * kSecond), 50u);
}

TEST(ThroughputLimiter, ReadsOfAnIndexHaveTheShareOfItsOwnPartitions) {
  model::Table table = provisioned(1, 1);
  table.global_indexes.resize(1);
  table.global_indexes[0].number = 1;
  table.global_indexes[0].throughput.read_units = 4;
  ThroughputLimiter limiter(table, {1, 4}, kNow, {{1, {1, 1}}});
  uint64_t reads = 0;
  for (; !limiter.refuse_read(1, kFirst, kNow); ++reads) limiter.take_read(1, kFirst, 2, kNow);
  EXPECT_EQ(reads, 4 * kBurstSeconds);
}

TEST(ThroughputLimiter, ANodeHasTheShareThatItLeads) {
  ThroughputLimiter limiter(provisioned(1, 8), {1, 4}, kNow);
  EXPECT_EQ(writes(limiter, kNow), 2 * kBurstSeconds);
  limiter.set_share({3, 4}, kNow);
  EXPECT_EQ(writes(limiter, kNow), 0u);
  EXPECT_EQ(writes(limiter, kNow + kSecond), 6u);
  // A share of a small throughput is no whole unit, and adds up all the same.
  ThroughputLimiter small(provisioned(1, 1), {1, 3}, kNow);
  EXPECT_EQ(writes(small, kNow), kBurstSeconds / 3);
  EXPECT_EQ(writes(small, kNow + 300 * kSecond), kBurstSeconds / 3);
}

TEST(ThroughputLimiter, IsIdleOnceEverythingIsFull) {
  ThroughputLimiter limiter(with_index(provisioned(5, 5), 5, 5), {}, kNow);
  EXPECT_TRUE(limiter.idle(kNow));
  ASSERT_FALSE(take_write(limiter, kFirst, cost(10, 10), kNow));
  EXPECT_FALSE(limiter.idle(kNow + kSecond));
  EXPECT_TRUE(limiter.idle(kNow + 2 * kSecond));
}

TEST(ThroughputLimiter, TheTagOverridesTheSettingIfItNamesAMode) {
  using Mode = model::ThrottlingMode;
  model::Table table = test_table();
  EXPECT_EQ(throttling_of(table, Mode::kStrict), Mode::kStrict);
  table.tags = {{"other", "off"}, {"stator:throttling", "on"}};
  EXPECT_EQ(throttling_of(table, Mode::kStrict), Mode::kOn);
  table.tags.back().second = "off";
  EXPECT_EQ(throttling_of(table, Mode::kOn), Mode::kOff);
  table.tags.back().second = "strict";
  EXPECT_EQ(throttling_of(table, Mode::kOff), Mode::kStrict);
  table.tags.back().second = "yes";
  EXPECT_EQ(throttling_of(table, Mode::kOn), Mode::kOn);
}

TEST(ThroughputLimiter, AStrictSliceHasOneSecondOfBurstCapacity) {
  ThroughputLimiter limiter(test_table(), {}, kNow, {}, model::ThrottlingMode::kStrict);
  EXPECT_EQ(writes(limiter, kNow), kPartitionWriteUnits);
  EXPECT_EQ(reason(limiter.refuse_write(kFirst, kNow)), "TableWriteKeyRangeThroughputExceeded");
  EXPECT_TRUE(limiter.slices().is_hot(kFirst, api::ThrottledAccess::kWrite, kNow)) << "so that its partition can split";
  EXPECT_EQ(writes(limiter, kNow + 60 * kSecond), kPartitionWriteUnits);
  ASSERT_FALSE(take_write(limiter, kSecond_, cost(5 * kPartitionWriteUnits), kNow));
  EXPECT_TRUE(limiter.refuse_write(kSecond_, kNow + 4 * kSecond)) << "a debt can be longer than the burst";
  model::Table tagged = test_table(2);
  tagged.tags = {{"stator:throttling", "on"}};
  limiter.configure(tagged, kNow + 60 * kSecond);
  EXPECT_EQ(writes(limiter, kNow + 60 * kSecond), kPartitionWriteUnits * kBurstSeconds);
}

TEST(ThroughputLimiter, OnlyStrictModeChargesWritesToTheSlicesOfAnIndex) {
  // Changes an entry of 400 units from one key to another. An empty key stands for no entry.
  const auto write = [](ThroughputLimiter& limiter, const std::string& from, const std::string& to) {
    const auto entry = [](const std::string& key) {
      return key.empty() ? std::nullopt : std::optional(model::IndexEntry{key, {}, 400 * 1024});
    };
    api::ItemChange change;
    change.indexes.push_back({false, kIndex, entry(from), entry(to)});
    api::WriteCost with_changes = cost(1, 400);
    with_changes.changes = {&change, 1};
    return reason(take_write(limiter, kFirst, with_changes, kNow));
  };
  const model::Table table = with_index(test_table(), 0, 0);
  ThroughputLimiter strict(table, {}, kNow, {}, model::ThrottlingMode::kStrict);
  EXPECT_EQ(write(strict, "", "hot1"), "admitted");
  EXPECT_EQ(write(strict, "hot1", "hot1"), "admitted");
  EXPECT_EQ(write(strict, "hot1", "cold"), "admitted");
  for (int i = 0; i < 5; ++i) EXPECT_EQ(write(strict, "cold", "hot2"), "IndexWriteKeyRangeThroughputExceeded");
  EXPECT_EQ(write(strict, "hot3", ""), "IndexWriteKeyRangeThroughputExceeded");
  EXPECT_EQ(write(strict, "cold", ""), "admitted") << "refused writes cost nothing";
  ThroughputLimiter on(table, {}, kNow);
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(write(on, "", "hot1"), "admitted");
}

}  // namespace
}  // namespace stator::cluster
