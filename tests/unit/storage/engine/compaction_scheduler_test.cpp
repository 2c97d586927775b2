// Goal: urgent work never waits, and other work waits for its turn.
#include "storage/engine/compaction_scheduler.h"

#include <atomic>
#include <future>
#include <random>

#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

constexpr uint64_t kHourOfBytes = 3600;  // at the rate of one byte a second

class CompactionSchedulerTest : public testing::Test {
 protected:
  CompactionSchedulerTest() {
    scheduler_.start(
        [this](size_t database) { return CompactionNeed{database < kOptional, level0_files_, extra_place_, lacks_room_}; });
  }
  std::future<void> submit(size_t database, uint64_t bytes = 0) {
    return std::async(std::launch::async, [this, database, bytes] { scheduler_.run(database, [bytes] { return bytes; }); });
  }
  static bool is_waiting(const std::future<void>& work) {
    return work.wait_for(std::chrono::milliseconds(20)) == std::future_status::timeout;
  }

  static constexpr size_t kOptional = 2;  // the databases below it are over their size
  std::atomic<int> level0_files_ = 0;
  std::atomic<bool> extra_place_ = false;
  std::atomic<bool> lacks_room_ = false;
  CompactionScheduler scheduler_{
      3, {.concurrent = 1, .optional_bytes_per_second = 1, .optional_postponement = std::chrono::hours(1)}};
};

TEST_F(CompactionSchedulerTest, OnlyUrgentWorkRunsBesideACompaction) {
  std::future<void> second;
  scheduler_.run(0, [&] {
    second = submit(1);
    EXPECT_TRUE(is_waiting(second));
    scheduler_.change_urgency(1, 1);
    second.get();
    scheduler_.change_urgency(1, -1);
    second = submit(1);
    EXPECT_TRUE(is_waiting(second));
    return uint64_t{0};
  });
  second.get();
}

TEST_F(CompactionSchedulerTest, OneMoreCompactionRunsWhileWritersAreSlowedDownAndYields) {
  level0_files_ = kLevel0FilesBehind;
  extra_place_ = true;
  std::future<void> third;
  const auto second = [&] {
    EXPECT_FALSE(scheduler_.yield(0));
    EXPECT_TRUE(scheduler_.yield(1));
    third = submit(kOptional);
    EXPECT_TRUE(is_waiting(third));
    return uint64_t{0};
  };
  scheduler_.run(0, [&] {
    scheduler_.run(1, second);
    return uint64_t{0};
  });
  third.get();
}

// The room on the disk is enough for either of them, but not for both.
TEST_F(CompactionSchedulerTest, AFlushInTurnAndACompactionWaitForEachOther) {
  std::promise<void> begun, may_end;
  const std::future<void> has_begun = begun.get_future();
  std::future<void> flush;
  const auto write_table = [&] {
    begun.set_value();
    may_end.get_future().wait();
  };
  scheduler_.run(0, [&] {
    flush = std::async(std::launch::async, [&] { scheduler_.run_in_turn(write_table); });
    EXPECT_TRUE(is_waiting(has_begun));
    return uint64_t{0};
  });
  has_begun.wait();
  std::future<void> next = submit(0);
  EXPECT_TRUE(is_waiting(next));
  may_end.set_value();
  flush.get();
  next.get();
}

TEST_F(CompactionSchedulerTest, ACompactionWaitsForRoomUnlessItIsInDemandOrStopsWriters) {
  lacks_room_ = true;
  std::future<void> waiting = submit(0);
  EXPECT_TRUE(is_waiting(waiting));
  scheduler_.change_demand(1);
  waiting.get();
  scheduler_.change_demand(-1);
  waiting = submit(0);
  EXPECT_TRUE(is_waiting(waiting));
  lacks_room_ = false;
  waiting.get();
  lacks_room_ = true;
  level0_files_ = kLevel0FilesStopping;
  submit(0).get();
}

// Otherwise the flush, the writer and the compaction would wait for each other for ever.
TEST_F(CompactionSchedulerTest, ACompactionThatStopsWritersDoesNotWaitForAFlush) {
  level0_files_ = kLevel0FilesStopping;
  std::future<void> compaction, next_flush;
  scheduler_.run_in_turn([&] {
    next_flush = std::async(std::launch::async, [&] { scheduler_.run_in_turn([] {}); });
    EXPECT_TRUE(is_waiting(next_flush));
    compaction = submit(1);
    EXPECT_EQ(compaction.wait_for(std::chrono::seconds(30)), std::future_status::ready);
  });
}

TEST_F(CompactionSchedulerTest, OptionalWorkWaitsForItsRateAndDelaysNothing) {
  submit(kOptional, kHourOfBytes).get();
  std::future<void> optional = submit(kOptional);
  submit(0, kHourOfBytes).get();
  EXPECT_TRUE(is_waiting(optional));
  scheduler_.change_demand(1);
  optional.get();
  scheduler_.change_demand(-1);
  optional = submit(kOptional);
  EXPECT_TRUE(is_waiting(optional));
  scheduler_.stop();
  optional.get();
}

TEST_F(CompactionSchedulerTest, OptionalWorkIsPostponedForWriters) {
  scheduler_.postpone_optional();
  std::future<void> optional = submit(kOptional);
  submit(0).get();
  EXPECT_TRUE(is_waiting(optional));
  scheduler_.stop();
}

TEST_F(CompactionSchedulerTest, ACompactionYieldsUnlessWritersWouldWaitForIt) {
  std::future<void> behind;
  scheduler_.run(0, [&] {
    EXPECT_TRUE(scheduler_.yield(0));
    scheduler_.change_urgency(0, 1);
    EXPECT_FALSE(scheduler_.yield(0));
    scheduler_.change_urgency(0, -1);
    level0_files_ = kLevel0FilesBehind;
    behind = submit(1);
    while (scheduler_.yield(0)) continue;  // until that one waits for its turn
    return uint64_t{0};
  });
  behind.get();
}

TEST_F(CompactionSchedulerTest, AFlushPausesWhileWritesAreSpreadUnlessItWasAskedFor) {
  scheduler_.change_urgency(0, 1);
  scheduler_.spread_writes_until(std::chrono::steady_clock::time_point::max());
  EXPECT_TRUE(scheduler_.yield(0));
  scheduler_.run_in_turn([&] { EXPECT_FALSE(scheduler_.yield(0)); });
  scheduler_.spread_writes_until(std::chrono::steady_clock::now());
  EXPECT_FALSE(scheduler_.yield(0));
}

// The scheduler takes what is not over its size for optional, so this must agree with the LevelDB that is linked.
TEST(CompactionSizes, LevelDbCompactsUntilNoLevelIsOverItsSize) {
  FaultyFileSystem files;
  ASSERT_TRUE(files.CreateDir("/db").ok());
  EngineOptions options = items_engine_options();
  options.write_buffer_bytes = 1024 * 1024;
  options.compress = false;
  options.background = DatabaseEnv::Background::kManual;
  auto engine = Engine::open(files, "/db", options);
  ASSERT_OK(engine);
  std::mt19937_64 random(1);
  int most_at_level_0 = 0;
  for (int step = 0; step < 60; ++step) {
    leveldb::WriteBatch batch;
    for (int row = 0; row < 50; ++row) batch.Put(std::to_string(random()), std::string(10'000, 'v'));
    ASSERT_OK((*engine)->write(batch, false));
    (*engine)->env().run_background();
    ASSERT_FALSE((*engine)->is_over_size());
    most_at_level_0 = std::max(most_at_level_0, (*engine)->level0_files());
  }
  EXPECT_EQ(3, most_at_level_0);
  EXPECT_GT((*engine)->levels().at(2).bytes, 5U << 20) << "level 1 was over its size";
}

}  // namespace
}  // namespace stator::storage
