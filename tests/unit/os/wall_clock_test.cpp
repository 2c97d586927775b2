// The readings of the wall clock agree in their epoch and units.
#include "os/wall_clock.h"

#include <gtest/gtest.h>

namespace stator::os {
namespace {

TEST(WallClock, AllUnitsShowTheSameTime) {
  const double seconds = system_clock_seconds();
  EXPECT_NEAR(static_cast<double>(os::system_clock_micros()) / 1e6, seconds, 60);
  EXPECT_NEAR(static_cast<double>(system_clock_coarse_seconds()), seconds, 60);
}

}  // namespace
}  // namespace stator::os
