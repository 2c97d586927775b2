// Goal: the pipeline is deep while distance is the limit, and shallow while queues are.
#include "cluster/replica/pipeline_depth.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace stator::cluster {
namespace {

class PipelineDepthTest : public ::testing::Test {
 protected:
  uint32_t depth_after(int round_trips, int64_t micros) {
    for (int i = 0; i < round_trips; ++i) {
      ++number_;
      depth_.observe(number_, number_ - 1, now_);
      now_ += static_cast<uint64_t>(micros);
      depth_.observe(number_, number_, now_);
    }
    return depth_.get();
  }

 private:
  PipelineDepth depth_;
  uint64_t number_ = 0;
  uint64_t now_ = 100 * PipelineDepth::kPeriodMicros;
};

TEST_F(PipelineDepthTest, QueuesCloseItUntilTheyAreGone) {
  EXPECT_EQ(depth_after(5, 1000), PipelineDepth::kMax);
  EXPECT_EQ(depth_after(30, 3000), 1U);
  EXPECT_EQ(depth_after(50, 1000), PipelineDepth::kMax);
}

TEST_F(PipelineDepthTest, ItAdaptsToALongerDistance) {
  depth_after(5, 1000);
  EXPECT_EQ(depth_after(1100, 20'000), PipelineDepth::kMax);
}

TEST_F(PipelineDepthTest, OneStallOrJumpOfTheClockLeavesItOpen) {
  depth_after(5, 20'000);
  EXPECT_EQ(depth_after(1, -5'000'000), PipelineDepth::kMax);
  EXPECT_GE(depth_after(1, 5'000'000), 8U);
}

}  // namespace
}  // namespace stator::cluster
