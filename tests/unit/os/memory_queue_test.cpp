// Goal: work that waits for memory is admitted in order, and a request's results use its reservation before they take more.
#include "os/memory_queue.h"

#include <gtest/gtest.h>

#include <map>

#include "os/result_memory.h"

namespace stator::os {
namespace {

TEST(MemoryQueue, AdmitsInOrderAsMemoryIsGivenBack) {
  const auto queue = std::make_shared<MemoryQueue>(100);
  std::map<uint64_t, MemoryLeasePtr> leases;
  for (const uint64_t bytes : {100U, 500U, 1U})
    queue->reserve(bytes, [&leases, bytes](MemoryLeasePtr lease) { leases[bytes] = std::move(lease); });
  EXPECT_EQ(queue->budget().used(), 100U);
  leases.at(100)->resize(99);
  EXPECT_EQ(queue->budget().used(), 599U) << "work that is larger than the budget gets its turn";
  leases.at(500).reset();
  EXPECT_EQ(queue->budget().used(), 100U);
  leases.clear();
  EXPECT_EQ(queue->budget().used(), 0U);
}

TEST(MemoryQueue, WorkThatHasEndedPassesItsTurnOnWithoutRecursion) {
  constexpr int kWaiting = 200'000;
  const auto queue = std::make_shared<MemoryQueue>(1);
  MemoryLease first(queue);
  first.resize(1);
  int admitted = 0;
  for (int i = 0; i < kWaiting; ++i) queue->reserve(1, [&admitted](const MemoryLeasePtr&) { ++admitted; });
  EXPECT_EQ(admitted, 0);
  first.resize(0);
  EXPECT_EQ(admitted, kWaiting);
}

TEST(ResultMemory, AReservationHoldsWhenOthersFillTheBudget) {
  const auto budget = std::make_shared<MemoryBudget>(100'000);
  ResultMemory first;
  ResultMemory second;
  ASSERT_TRUE(first.reserve(budget, 60'000));
  EXPECT_FALSE(second.hold(budget, 50'000));
  EXPECT_TRUE(second.hold(budget, 50'000, true));
  EXPECT_TRUE(first.hold(budget, 60'000));
  EXPECT_FALSE(first.hold(budget, 10'000));
  first.release();
  EXPECT_EQ(budget->used(), 50'000U);
}

}  // namespace
}  // namespace stator::os
