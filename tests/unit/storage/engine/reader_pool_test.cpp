// Goal: small reads run on the thread that asks while they are quick, and go to the readers after a slow one. They do not wait
// for long jobs.
#include "storage/engine/reader_pool.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <thread>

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

}  // namespace
}  // namespace stator::storage
