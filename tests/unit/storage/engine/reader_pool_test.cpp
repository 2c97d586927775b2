// Goal: small reads run on the thread that asks while they are quick, and go to the readers after a slow one. They do not wait
// for long jobs. Jobs that wait for the disk let others run, within bounds.
#include "storage/engine/reader_pool.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <latch>
#include <mutex>
#include <thread>

#include "storage/engine/side_by_side.h"
#include "storage/files/read_scope.h"

namespace stator::storage {
namespace {

TEST(ReaderPool, ReadsHereWhileReadsAreQuick) {
  ReaderPool pool(1);
  std::thread::id reader;
  ASSERT_TRUE(pool.try_here([&] { reader = std::this_thread::get_id(); }, 1));
  EXPECT_EQ(std::this_thread::get_id(), reader);
  const auto read_a_slow_disk = [] {
    const auto end = std::chrono::steady_clock::now() + 2 * ReadBudget::kExcessMax;
    while (std::chrono::steady_clock::now() < end) continue;
  };
  ASSERT_TRUE(pool.try_here(read_a_slow_disk, 1));
  bool ran = false;
  EXPECT_FALSE(pool.try_here([&] { ran = true; }, 1));
  EXPECT_FALSE(ran);
}

TEST(ReaderPool, ShortJobsRunWhileLongOnesHoldAllThreads) {
  std::promise<void> release, short_ran;
  ReaderPool pool(2);
  const std::shared_future<void> released = release.get_future();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(pool.try_submit([released] { released.wait(); }));
  ASSERT_TRUE(pool.try_submit([&] { short_ran.set_value(); }, {model::WorkClass::kItem}));
  EXPECT_EQ(short_ran.get_future().wait_for(std::chrono::seconds(60)), std::future_status::ready);
  release.set_value();
}

TEST(ReaderPool, TimesOnlyTheWaitsOfClientsForASlot) {
  for (const model::WorkClass work : {model::WorkClass::kPage, model::WorkClass::kBackground}) {
    std::latch started(1);
    std::latch released(1);
    ReaderPool pool(1);
    ASSERT_TRUE(pool.try_submit([&] {
      started.count_down();
      released.wait();
    }));
    started.wait();
    EXPECT_EQ(pool.waited_seconds(), 0);
    EXPECT_TRUE(pool.try_submit([] {}, {work}));
    released.count_down();
    pool.stop();
    const double waited = pool.waited_seconds();
    EXPECT_EQ(waited > 0, work == model::WorkClass::kPage);
    EXPECT_EQ(pool.waited_seconds(), waited);
  }
}

// A table whose blocks come from a disk that responds once as many reads wait for it as `gate` counts.
class GatedTable final : public leveldb::RandomAccessFile {
 public:
  explicit GatedTable(std::latch& gate) : gate_(gate) {}
  leveldb::Status Read(uint64_t /*offset*/, size_t /*size*/, leveldb::Slice* /*result*/, char* /*scratch*/) const override {
    if (ReadScope::take_probe()) return ReadScope::fail_probe();
    gate_.arrive_and_wait();
    return leveldb::Status::OK();
  }

 private:
  std::latch& gate_;
};

bool read_gated(std::latch& gate, OnCacheMiss on_miss = OnCacheMiss::kYield) {
  const ReadScope scope(on_miss);
  const bool ok = ReadScope::read(GatedTable(gate), 0, 0, nullptr, nullptr).ok();
  EXPECT_NE(ok, ReadScope::has_missed());
  return ok;
}

TEST(ReadScope, AReadThatMustStayInMemoryNeverReachesTheDisk) {
  std::latch gate(1);
  EXPECT_FALSE(read_gated(gate, OnCacheMiss::kFail));
  EXPECT_FALSE(gate.try_wait());
  EXPECT_TRUE(read_gated(gate));
  EXPECT_TRUE(ReadScope::before_opening_table().ok());
  const ReadScope scope(OnCacheMiss::kFail);
  EXPECT_FALSE(ReadScope::before_opening_table().ok());
}

TEST(ReaderPool, ManyJobsWaitForTheDiskButOneRunsInEachSlot) {
  constexpr int kJobs = 40;
  std::latch gate(kJobs);
  std::latch ended(kJobs);
  std::atomic<int> running{0};
  ReaderPool pool(1, 100, no_observer(), {.linger = std::chrono::milliseconds(1), .slot_timeout = std::chrono::hours(1)});
  const auto job = [&] {
    read_gated(gate);
    EXPECT_EQ(++running, 1);
    std::this_thread::yield();
    --running;
    ended.count_down();
  };
  for (int i = 0; i < kJobs; ++i) ASSERT_TRUE(pool.try_submit(job));
  ended.wait();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (pool.threads() > 1 && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
  EXPECT_EQ(pool.threads(), 1U);
}

// The regression: the holder of a lock waited for ever for the slot of a job that waited for that lock.
TEST(ReaderPool, AJobMayLendItsSlotWhileItHoldsALock) {
  constexpr int kOthers = 3;
  std::timed_mutex mutex;
  std::latch gate(2);
  std::atomic<int> locked{0};
  ReaderPool pool(1);
  ASSERT_TRUE(pool.try_submit([&] {
    const std::lock_guard lock(mutex);
    read_gated(gate);
  }));
  std::latch ended(kOthers);
  for (int i = 0; i < kOthers; ++i) {
    ASSERT_TRUE(pool.try_submit([&, i] {
      if (i == 0) gate.count_down();
      const std::unique_lock lock(mutex, std::chrono::system_clock::now() + std::chrono::seconds(60));
      locked += lock.owns_lock() ? 1 : 0;
      ended.count_down();
    }));
  }
  ended.wait();
  EXPECT_EQ(locked, kOthers);
}

TEST(ReaderPool, AnAdditionalThreadEndsAfterALargeJob) {
  constexpr int kJobs = 8;
  std::latch gate(kJobs);
  ReaderPool pool(1, 100, no_observer(), {.linger = std::chrono::hours(1)});
  const auto job = [&] {
    read_gated(gate);
    DiskWaiter::count_allocated(1'000'000);
  };
  for (int i = 0; i < kJobs; ++i) ASSERT_TRUE(pool.try_submit(job));
  gate.wait();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (pool.threads() > 1 && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
  EXPECT_EQ(pool.threads(), 1U);
}

TEST(ReaderPool, WaitsAreBoundedInNumberAndInMemory) {
  constexpr uint64_t kHeldBytes = 1'000'000;
  for (const uint64_t held : {uint64_t{0}, kHeldBytes}) {
    const size_t lent = held == 0 ? 5 : 2;
    const auto memory = std::make_shared<os::MemoryBudget>(5 * kHeldBytes);
    std::latch disk(1);
    std::atomic<size_t> begun{0};
    ReaderPool pool(1, 100, no_observer(), {.waits_max = 5, .memory = memory});
    const auto job = [&] {
      DiskWaiter::current()->begin_wait(held, /*required=*/false);
      ++begun;
      disk.wait();
      DiskWaiter::current()->end_wait();
    };
    for (int i = 0; i < 20; ++i) EXPECT_TRUE(pool.try_submit(job));
    while (begun <= lent) std::this_thread::yield();
    EXPECT_EQ(pool.threads(), lent + 1);
    EXPECT_EQ(memory->used(), lent * held);
    disk.count_down();
    pool.stop();
    EXPECT_EQ(begun, 20U);
    EXPECT_EQ(memory->used(), 0U);
  }
}

TEST(SideBySide, OneJobHasManyReadsAtTheDisk) {
  std::latch gate(kSideBySideReadsMax);
  std::promise<size_t> done;
  ReaderPool pool(1);
  const auto read = [&](size_t i) -> uint64_t { return i < kSideBySideReadsMax && read_gated(gate) ? 1 : 0; };
  ASSERT_TRUE(pool.for_disk().try_submit([&] { done.set_value(read_side_by_side(pool.for_disk(), {100, read})); }));
  EXPECT_EQ(done.get_future().get(), 100U);
}

TEST(SideBySide, NeedsNoHelpersAndStopsAtItsBytes) {
  ReaderPool pool(1);
  pool.stop();
  EXPECT_EQ(read_side_by_side(pool, {100, [](size_t) { return kSideBySideBytesMax / 4; }}), 4U);
}

}  // namespace
}  // namespace stator::storage
