// Goal: a loop that is held up reports that to the next request, and an idle loop has nothing to do.
#include "net/http/loop_delay.h"

#include <gtest/gtest.h>

namespace stator::net {
namespace {

TEST(LoopDelay, ReportsHowLateItsTimerRan) {
  boost::asio::io_context io;
  LoopDelay delay(io);
  const auto hour_ago = LoopDelay::Clock::now() - std::chrono::hours(1);
  EXPECT_EQ(delay.sample(hour_ago).count(), 0);
  EXPECT_EQ(delay.sample(LoopDelay::Clock::now()).count(), 0) << "the timer is not started again";
  EXPECT_EQ(io.run(), 1U);
  EXPECT_GT(delay.sample(LoopDelay::Clock::now()), std::chrono::minutes(59));
  io.restart();
  EXPECT_EQ(io.run(), 1U);
  EXPECT_LT(delay.sample(LoopDelay::Clock::now()), std::chrono::minutes(59));
}

}  // namespace
}  // namespace stator::net
