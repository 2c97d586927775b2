// A retry ends at its deadline and on cancellation. The pauses are so long that a test which waited for one would time out.
#include "os/retry.h"

#include <gtest/gtest.h>

#include <thread>

namespace stator::os {
namespace {

using namespace std::chrono_literals;

TEST(Retry, WaitsForEachPause) {
  const auto began = Retry::Clock::now();
  Retry retry({1ms, 2ms});
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(retry.wait());
  EXPECT_GE(Retry::Clock::now() - began, 5ms);
}

TEST(Retry, DoesNotBeginAPauseThatWouldReachTheDeadline) { EXPECT_FALSE(Retry({2h, 2h}, {}, 1h).wait()); }

TEST(Retry, AStopEndsThisPauseAndAllLaterOnes) {
  std::stop_source stop;
  Retry retry({1h, 1h}, stop.get_token());
  const std::jthread stopper([&] { stop.request_stop(); });
  EXPECT_FALSE(retry.wait());
  EXPECT_FALSE(retry.wait());
}

}  // namespace
}  // namespace stator::os
