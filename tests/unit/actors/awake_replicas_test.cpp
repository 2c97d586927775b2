// Which replicas get Raft's ticks when they rest and wake.
#include "actors/partition/awake_replicas.h"

#include <gtest/gtest.h>

namespace stator::actors {
namespace {

class AwakeReplicasTest : public testing::Test {
 protected:
  void end_turn(bool is_awake) {
    if (port_->publish_turn({.is_awake = is_awake})) awake_.add(port_);
  }
  // Returns the number of messages that one tick sends to the replica.
  size_t tick() {
    awake_.tick(std::chrono::milliseconds(10));
    std::vector<ReplicaInput> inputs;
    port_->mailbox()->take(inputs);
    return inputs.size();
  }

  const std::shared_ptr<ReplicaPort> port_ = std::make_shared<ReplicaPort>(std::make_shared<ReplicaMailbox>(&refuse), false);
  AwakeReplicas awake_;
};

TEST_F(AwakeReplicasTest, AReplicaGetsTicksOnlyWhileItIsAwake) {
  end_turn(true);
  EXPECT_EQ(tick(), 1U);
  end_turn(false);
  EXPECT_EQ(tick(), 0U);
  EXPECT_TRUE(awake_.empty());
  end_turn(true);
  EXPECT_EQ(tick(), 1U);
}

TEST_F(AwakeReplicasTest, AReplicaThatRestsAndWakesBetweenTwoTicksIsListedOnce) {
  end_turn(true);
  EXPECT_EQ(tick(), 1U);
  end_turn(false);
  end_turn(true);
  EXPECT_EQ(tick(), 1U);
}

}  // namespace
}  // namespace stator::actors
