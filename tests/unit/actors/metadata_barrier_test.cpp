// Goal: however many ask whether this node is up to date, group 0's leader hears of it a few times a tick; nobody is told so too
// early, and everybody is answered. The test is the leader.
#include "actors/metadata/metadata_barrier.h"

#include <gtest/gtest.h>

#include <deque>
#include <utility>

namespace stator::actors {
namespace {

using std::chrono::seconds;

class MetadataBarrierTest : public testing::Test {
 protected:
  void wait(seconds limit = seconds(5), size_t bytes = 1) {
    barrier_.wait(now_ + limit, bytes, [this](Freshness freshness) {
      ++(freshness == Freshness::kFresh ? fresh_ : freshness == Freshness::kLate ? late_ : full_);
    });
  }
  // To the oldest question.
  void answer(std::optional<raft::Index> index) {
    ASSERT_FALSE(asked_.empty());
    MetadataBarrier::Asked asked = std::move(asked_.front());
    asked_.pop_front();
    asked(index);
  }

  MetadataBarrier::Clock::time_point now_ = MetadataBarrier::Clock::now();
  size_t fresh_ = 0, late_ = 0, full_ = 0;
  size_t rounds_ = 0;
  std::deque<MetadataBarrier::Asked> asked_;
  MetadataBarrier barrier_{[this](MetadataBarrier::Asked asked) {
    ++rounds_;
    asked_.push_back(std::move(asked));
  }};
};

TEST_F(MetadataBarrierTest, WaitsUntilWhatTheLeaderHasIsAppliedHere) {
  barrier_.applied(6);
  wait();
  answer(7);
  EXPECT_EQ(fresh_, 0u);
  barrier_.applied(7);
  EXPECT_EQ(fresh_, 1u);
  wait();
  answer(7);
  EXPECT_EQ(fresh_, 2u);
}

// One that began before they came says nothing of what was acknowledged since.
TEST_F(MetadataBarrierTest, ThoseWhoComeDuringARoundShareTheNext) {
  wait();
  for (int i = 0; i < 100; ++i) wait();
  EXPECT_EQ(rounds_, 1u);
  answer(0);
  EXPECT_EQ(fresh_, 1u);
  EXPECT_EQ(rounds_, 2u);
  answer(0);
  EXPECT_EQ(fresh_, 101u);
  EXPECT_EQ(rounds_, 2u);
}

TEST_F(MetadataBarrierTest, AFloodAsksNoMoreThanAFewTimesATick) {
  for (int i = 0; i < 1000; ++i) {
    wait();
    if (!asked_.empty()) answer(0);
  }
  EXPECT_EQ(rounds_, kBarrierRoundsPerTick);
  barrier_.tick(now_);
  answer(0);
  EXPECT_EQ(rounds_, kBarrierRoundsPerTick + 1);
  EXPECT_EQ(fresh_, 1000u);
}

TEST_F(MetadataBarrierTest, WithoutALeaderItAsksAgainUntilTheDeadline) {
  wait(seconds(1));
  answer(std::nullopt);
  EXPECT_TRUE(asked_.empty());
  barrier_.tick(now_);
  answer(std::nullopt);
  barrier_.tick(now_ + seconds(1));
  EXPECT_EQ(late_, 1u);
  EXPECT_EQ(rounds_, 2u);
}

// A leader that stands still, and one whose log this node does not get.
TEST_F(MetadataBarrierTest, EndsAtTheDeadlineWhateverIsUnderWay) {
  wait(seconds(1));
  answer(7);
  wait(seconds(1));
  barrier_.tick(now_ + seconds(1));
  EXPECT_EQ(late_, 2u);
  answer(7);
  barrier_.applied(7);
  EXPECT_EQ(fresh_, 0u);
}

// The regression: without a leader, what was to be refused filled the memory of all requests.
TEST_F(MetadataBarrierTest, NoMoreWaitThanThereIsRoomFor) {
  wait(seconds(1), 2 * kBarrierBytesMax);  // alone it may be larger
  wait();
  EXPECT_EQ(full_, 1u);
  answer(std::nullopt);
  barrier_.tick(now_ + seconds(1));
  EXPECT_EQ(late_, 1u);

  wait(seconds(5), kBarrierBytesMax - 1);
  wait();
  wait();
  EXPECT_EQ(full_, 2u);
  answer(7);  // which is not applied here: the first one still waits
  wait();
  EXPECT_EQ(full_, 3u);
  barrier_.applied(7);
  EXPECT_EQ(fresh_, 1u);
  wait();
  answer(7);
  answer(7);
  EXPECT_EQ(fresh_, 3u);
  EXPECT_EQ(full_, 3u);
}

TEST_F(MetadataBarrierTest, StoppedItAnswersAll) {
  wait();
  wait();
  barrier_.stop();
  wait();
  EXPECT_EQ(late_, 3u);
  answer(0);
  EXPECT_EQ(fresh_, 0u);
}

}  // namespace
}  // namespace stator::actors
