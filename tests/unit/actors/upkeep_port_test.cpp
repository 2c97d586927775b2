// Goal: upkeep costs a follower nothing, never loses a client's answer, and pauses after the process has stood still.
#include "actors/upkeep/upkeep_port.h"

#include <gtest/gtest.h>

#include "actors/replica/replica_driver.h"
#include "actors/upkeep/standstill_watch.h"

namespace stator::actors {
namespace {

TEST(UpkeepPort, SendsAFollowerNothing) {
  const auto mailbox = std::make_shared<ReplicaMailbox>(&refuse);
  UpkeepPort port(mailbox, 1);
  port.tick(UpkeepClock::now());
  port.set_desired_split(0, cluster::Split{}, 1);
  std::vector<ReplicaInput> inputs;
  mailbox->take(inputs);
  EXPECT_TRUE(inputs.empty());
  EXPECT_EQ(port.lag().count(), 0);
  EXPECT_EQ(port.lane_report(), "");
}

TEST(UpkeepPort, AnswersThatFindNoLeaderAreSent) {
  ReplicaMailbox mailbox(&refuse);
  int answers = 0;
  mailbox.push(AwaitIndexes{7, [&answers] { ++answers; }});
  mailbox.push(Resume{[] { ADD_FAILURE() << "only a leader resumes its work"; }});
  mailbox.close();
  mailbox.push(AwaitIndexes{8, [&answers] { ++answers; }});
  EXPECT_EQ(answers, 2);
}

TEST(StandstillWatch, PausesFromAMissingTickUntilAfterTheNext) {
  StandstillWatch watch;
  const UpkeepTime start{std::chrono::hours(1)}, late = start + kStoodStill + kUpkeepInterval;
  watch.tick(start);
  EXPECT_TRUE(watch.allows_upkeep(start)) << "a long start is no standstill";
  EXPECT_FALSE(watch.allows_upkeep(late));
  watch.tick(late);
  EXPECT_FALSE(watch.allows_upkeep(late + kUpkeepInterval));
  EXPECT_TRUE(watch.allows_upkeep(late + kStoodStillPause));
}

}  // namespace
}  // namespace stator::actors
