// Goal: a commit counts as waiting only if it is slow for its replica, whatever the distance, the disk and the entry's size.
#include "actors/replica/commit_wait.h"

#include <gtest/gtest.h>

namespace stator::actors {
namespace {

using std::chrono::milliseconds;

class CommitWaitTest : public testing::Test {
 protected:
  // Commits entries one after the other, and returns the wait of the last.
  CommitWait::Clock::duration commit(milliseconds time, int count = 1, uint64_t bytes = 0) {
    for (int i = 0; i < count; ++i) {
      wait_.proposed(++index_, bytes, now_);
      wait_.committed(index_, now_ += time);
    }
    return wait_.since(now_ - time);
  }

  CommitWait wait_;
  raft::Index index_ = 0;
  CommitWait::Clock::time_point now_{std::chrono::hours(1)};
};

TEST_F(CommitWaitTest, ADistantZoneIsNoWait) {
  EXPECT_EQ(commit(milliseconds(80), 100).count(), 0);
  EXPECT_EQ(commit(milliseconds(170)), milliseconds(10));
}

TEST_F(CommitWaitTest, ALargeEntryAmongSmallOnesIsNoWait) {
  commit(milliseconds(1), 100);
  EXPECT_EQ(commit(milliseconds(10), 1, 400'000).count(), 0);
  EXPECT_GT(commit(milliseconds(10)), milliseconds(7));
}

TEST_F(CommitWaitTest, ASlowerDiskBecomesNormalSlowlyAndAFasterOneQuickly) {
  commit(milliseconds(1), 100);
  EXPECT_GT(commit(milliseconds(20), 250), milliseconds(10));
  EXPECT_EQ(commit(milliseconds(20), 1000).count(), 0);
  commit(milliseconds(1), 3000);
  EXPECT_GT(commit(milliseconds(20)), milliseconds(10));
}

TEST_F(CommitWaitTest, OverlappingEntriesAreNotMistakenForEachOther) {
  commit(milliseconds(20));
  wait_.proposed(10, 0, now_);
  wait_.proposed(11, 0, now_ + milliseconds(30));
  wait_.committed(9, now_ + milliseconds(31));
  wait_.committed(11, now_ + milliseconds(50));
  EXPECT_EQ(wait_.since(now_ + milliseconds(30)), milliseconds(10));
}

TEST_F(CommitWaitTest, AWriteWithoutAnEntryDoesNotInheritAnEarlierWait) {
  commit(milliseconds(1), 100);
  EXPECT_GT(commit(milliseconds(20)).count(), 0);
  EXPECT_EQ(wait_.since(now_ + milliseconds(1)).count(), 0);
}

}  // namespace
}  // namespace stator::actors
