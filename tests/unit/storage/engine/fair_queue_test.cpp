// Goal: classes share time by weight and tables equally, bounds spare other tables, and overload leaves the useful work intact.
#include "storage/engine/fair_queue.h"

#include <gtest/gtest.h>

#include <memory>

namespace stator::storage {
namespace {

class FairQueueTest : public testing::Test {
 protected:
  using Work = model::WorkClass;
  using Millis = std::chrono::milliseconds;

  bool push(os::WorkTicket ticket, int cost_ms = 1) {
    std::function<void()> job = [this, cost_ms] { now_ += Millis(cost_ms); };
    return queue_.push(job, std::move(ticket), now_);
  }
  FairQueue::Job run_next() {
    const FairQueue::Time begin = now_;
    FairQueue::Job job = queue_.pop(queue_.next_class(), now_);
    if (!job.obsolete) job.run();
    queue_.finished(job, now_ - begin);
    return job;
  }

  FairQueue queue_{1, 1000};
  FairQueue::Time now_;
};

TEST_F(FairQueueTest, ClassesShareTimeByWeight) {
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(push({Work::kBackground}) && push({Work::kPage}) && push({Work::kItem}));
  EXPECT_EQ(queue_.next_class(), Work::kItem);
  for (int i = 0; i < 1100; ++i) run_next();
  EXPECT_EQ(queue_.size(Work::kItem), 200U);
  EXPECT_EQ(queue_.size(Work::kPage), 800U);
  EXPECT_EQ(queue_.size(Work::kBackground), 900U);
}

TEST_F(FairQueueTest, TablesShareTimeAndSaveUpNoCredit) {
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(push({Work::kPage, 1}, 10));
  for (int i = 0; i < 500; ++i) run_next();
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(push({Work::kPage, 2}, 1));
  int expensive = 0;
  for (int i = 0; i < 550; ++i) expensive += run_next().ticket.table == 1 ? 1 : 0;
  EXPECT_NEAR(expensive, 50, 2);
}

TEST_F(FairQueueTest, TheBacklogIsTheTimeThatATablesJobsWillTake) {
  for (int i = 0; i < 300; ++i) ASSERT_TRUE(push({Work::kPage, 1}, 10));
  for (int i = 0; i < 100; ++i) run_next();
  EXPECT_EQ(std::chrono::round<Millis>(queue_.backlog({Work::kPage, 1})), Millis(2000));
  EXPECT_EQ(queue_.backlog({Work::kPage, 2}), Millis(0));
}

TEST_F(FairQueueTest, AFullTableOrClassLeavesRoomForOthers) {
  for (const uint64_t table : {1U, 2U}) {
    for (int i = 0; i < 1000; ++i) ASSERT_TRUE(push({Work::kPage, table}));
    EXPECT_FALSE(push({Work::kPage, table}));
  }
  EXPECT_FALSE(push({Work::kPage, 3}));
  EXPECT_TRUE(push({Work::kItem, 1}));
}

TEST_F(FairQueueTest, ARequestThatHasBegunGoesOnWhileNewOnesAreRefused) {
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(push({Work::kPage, 1, now_ + Millis(5000)}, 50));
  for (int i = 0; i < 20; ++i) run_next();
  EXPECT_FALSE(push({Work::kPage, 1, now_ + Millis(5000)}));
  const FairQueue::Time earlier = now_ + Millis(500);
  ASSERT_TRUE(push({Work::kPage, 1, earlier}));
  EXPECT_EQ(run_next().ticket.deadline, earlier);
}

TEST_F(FairQueueTest, AStallOfTheMachineCausesNoRefusals) {
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(push({Work::kPage, 1, now_ + Millis(5000)}, i == 20 ? 3000 : 1));
  for (int i = 0; i < 400; ++i) {
    ASSERT_FALSE(run_next().obsolete);
    ASSERT_TRUE(push({Work::kPage, 1, now_ + Millis(5000)}));
  }
}

TEST_F(FairQueueTest, CheapJobsAreNotRefusedBecauseEarlierOnesWereExpensive) {
  ASSERT_TRUE(push({Work::kPage, 1, now_ + Millis(5000)}, 300));
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(push({Work::kPage, 1, now_ + Millis(5000)}, 300));
    run_next();
  }
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(push({Work::kPage, 1, now_ + Millis(5000)}));
}

TEST_F(FairQueueTest, WorkStaysUsefulWhenClientsLeaveBeforeTheDeadline) {
  int useful = 0;
  for (int turn = 0; turn < 1000; ++turn) {
    for (int i = 0; i < 5; ++i) {
      const auto trace = std::make_shared<os::RequestTrace>(now_);
      trace->set_client_closed();  // it leaves after kHalfCloseGrace
      push({Work::kPage, 1, now_ + Millis(5000), trace}, 10);
    }
    FairQueue::Job job = run_next();
    while (job.obsolete) job = run_next();
    useful += job.ticket.trace->is_abandoned(now_) ? 0 : 1;
  }
  EXPECT_GT(useful, 950);
}

}  // namespace
}  // namespace stator::storage
