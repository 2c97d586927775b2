// The schedule of pauses, including its limits.
#include "model/backoff.h"

#include <gtest/gtest.h>

#include <set>

namespace stator::model {
namespace {

TEST(Backoff, DoublesUpToItsLimit) {
  Backoff<int> backoff(5, 41);
  uint64_t pauses = 0;
  for (const int expected : {5, 10, 20, 40, 41, 41}) {
    EXPECT_EQ(backoff.at_max(), expected == 41);
    EXPECT_EQ(backoff.after(pauses++), expected);
    EXPECT_EQ(backoff.next(), expected);
  }
  backoff.reset();
  EXPECT_EQ(backoff.next(), 5);
  backoff.skip_to_max();
  EXPECT_EQ(backoff.next(), 41);
}

TEST(Backoff, HandlesExtremeValues) {
  EXPECT_EQ(Backoff<int64_t>(3, INT64_MAX).after(UINT64_MAX), INT64_MAX);
  EXPECT_EQ(Backoff<int>(0, 10).after(UINT64_MAX), 0);
  EXPECT_EQ(Backoff<int>(20, 10).next(), 10);
}

TEST(Backoff, JitterCoversTheUpperHalf) {
  std::set<int64_t> pauses;
  for (uint64_t random = 0; random < 20; ++random) pauses.insert(with_jitter(std::chrono::milliseconds(5), ~random).count());
  EXPECT_EQ(pauses, (std::set<int64_t>{2, 3, 4, 5}));
  EXPECT_EQ(with_jitter({}, 7).count(), 0);
}

}  // namespace
}  // namespace stator::model
