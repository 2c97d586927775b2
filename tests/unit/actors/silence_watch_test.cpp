// Goal: a peer counts as silent only after a whole timeout without a heartbeat, and is reported once.
#include "actors/node/health/silence_watch.h"

#include <gtest/gtest.h>

namespace stator::actors {
namespace {

class SilenceWatchTest : public testing::Test {
 protected:
  using Nodes = std::vector<model::NodeId>;
  static constexpr model::NodeId kSilent{2}, kTalking{3};

  SilenceWatchTest() {
    watch_.take_silent(now_);
    watch_.record_heartbeat(kSilent, now_);
  }

  Nodes pass(int millis) {
    Nodes reported;
    for (; millis > 0; millis -= 50) {
      now_ += std::chrono::milliseconds(50);
      watch_.record_heartbeat(kTalking, now_);
      for (const model::NodeId peer : watch_.take_silent(now_)) reported.push_back(peer);
    }
    return reported;
  }

  SilenceWatch watch_{std::chrono::milliseconds(600)};
  SilenceWatch::Time now_ = SilenceWatch::Time() + std::chrono::hours(1);
};

TEST_F(SilenceWatchTest, EachSilenceIsReportedOnce) {
  EXPECT_EQ(pass(550), Nodes());
  EXPECT_EQ(pass(50), Nodes{kSilent});
  EXPECT_EQ(pass(2000), Nodes());
  watch_.record_heartbeat(kSilent, now_);
  EXPECT_EQ(pass(600), Nodes{kSilent});
}

TEST_F(SilenceWatchTest, AStallOfThisNodeIsNotTheSilenceOfAPeer) {
  now_ += std::chrono::seconds(1);
  EXPECT_EQ(pass(600), Nodes());
  EXPECT_EQ(pass(50), Nodes{kSilent});
}

}  // namespace
}  // namespace stator::actors
