// Goal: only crashes in quick succession make a node wait longer for its leaderships.
#include "cluster/metadata/crash_history.h"

#include <gtest/gtest.h>

namespace stator::cluster {
namespace {

TEST(CrashHistory, TheWaitDoublesUntilTheNodeHasRunForLong) {
  CrashHistory history;
  int64_t now = 0;
  uint64_t process = 1;
  history.reported(process, true, now);
  EXPECT_FALSE(history.on_probation(now));
  for (const int64_t seconds : {3, 6, 12, 24, 48, 96, 192, 384, 600, 600}) {
    history.reported(++process, true, now += 60'000);
    EXPECT_EQ(history.keeps_crashing(now), seconds >= 12);
    EXPECT_TRUE(history.on_probation(now + seconds * 1'000 - 1));
    EXPECT_FALSE(history.on_probation(now + seconds * 1'000));
  }
  history.reported(process, true, now + kProbationMillisMax);
  EXPECT_EQ(history.crashes(), 0U);
}

TEST(CrashHistory, NeitherAReconnectionNorARestartIsACrash) {
  CrashHistory history;
  for (const uint64_t process : {1, 2, 2, 2}) history.reported(process, true, 0);
  EXPECT_EQ(history.crashes(), 1U);
  history.reported(2, false, 0);
  history.reported(3, true, 0);
  EXPECT_EQ(history.crashes(), 0U);
}

}  // namespace
}  // namespace stator::cluster
