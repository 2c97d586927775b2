// Triggers share a budget: none takes all of it, none depends on another, and the shards of one take turns.
#include "consumers/record_memory.h"

#include <gtest/gtest.h>

#include <thread>

namespace stator::consumers {
namespace {

class RecordMemoryTest : public testing::Test {
 public:
  static constexpr uint64_t kPage = 100'000;
  const std::shared_ptr<os::FairBudget> budget = std::make_shared<os::FairBudget>(4 * RecordMemory::kCopies * kPage);
  RecordMemory trigger{budget};
  RecordMemory::Part first{trigger}, second{trigger};
};

TEST_F(RecordMemoryTest, OneTriggerGetsHalfAndAnotherAlwaysGetsAPage) {
  EXPECT_TRUE(first.try_resize(kPage));
  EXPECT_TRUE(second.try_resize(kPage));
  EXPECT_FALSE(second.try_resize(2 * kPage));
  budget->set_capacity(0);
  EXPECT_TRUE(RecordMemory::Part(trigger).try_resize(RecordMemory::kUncountedBytes));
  RecordMemory other(budget);
  EXPECT_TRUE(RecordMemory::Part(other).try_resize(100 * kPage));
  EXPECT_EQ(budget->used(), 2 * RecordMemory::kCopies * kPage);
}

TEST_F(RecordMemoryTest, AShardThatWaitsIsNotOvertaken) {
  first.resize(4 * kPage);
  std::thread waiter([this] { second.wait_for(4 * kPage, {}); });
  while (!first.delays_others()) std::this_thread::yield();
  first.resize(0);
  EXPECT_FALSE(first.try_resize(kPage));
  waiter.join();
  second.resize(0);
  EXPECT_EQ(budget->used(), 0U);
}

TEST_F(RecordMemoryTest, AStopEndsTheWait) {
  first.resize(4 * kPage);
  {
    const std::jthread waiter([this](const std::stop_token& stop) { second.wait_for(kPage, stop); });
    while (!first.delays_others()) std::this_thread::yield();
  }
  EXPECT_FALSE(first.delays_others());
}

}  // namespace
}  // namespace stator::consumers
