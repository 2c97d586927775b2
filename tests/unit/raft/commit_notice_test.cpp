// Goal: followers learn of commits while entries overlap, and never commit what they hold of another leader.
#include <gtest/gtest.h>

#include "lone.h"

namespace stator::raft {
namespace {

TEST(Replication, AllFollowersLearnOfACommitWhileLaterEntriesAreInFlight) {
  Lone lone(1, voters({1, 2, 3}));
  lone.lead({2});
  for (const uint64_t peer : {2, 3}) lone.acknowledge(peer, 1);
  for (const char* body : {"x", "y"}) ASSERT_TRUE(lone->propose(body).ok());
  lone.pump();
  const Output out = lone.acknowledge(2, 2);
  ASSERT_EQ(out.of<CommitNotice>().size(), 2U);
  EXPECT_EQ(out.to<CommitNotice>(3)->sent_commit, 2U);
  EXPECT_EQ(out.to<CommitNotice>(3)->commit, 1U) << "earlier releases do not check this one";
  EXPECT_TRUE(lone.acknowledge(3, 2).messages.empty());
}

TEST(Replication, ASentCommitCountsOnlyForAnEntryOfThatLeader) {
  Lone lone(config_of(1), Lone::with_log(voters({1, 2, 3}), {1, 1}, {2, ReplicaId()}));
  lone.step(2, 2, CommitNotice{0, 2});
  lone.step(2, 2, CommitNotice{0, 3});
  EXPECT_EQ(lone->commit_index(), 0U);
  lone.step(2, 2, Append{1, 1, 0, {entry(2, 2)}});
  lone.step(2, 2, CommitNotice{0, 2});
  EXPECT_EQ(lone->commit_index(), 2U);
}

}  // namespace
}  // namespace stator::raft
