// A job stays on the node that has made progress, and goes to the leader when that node gives it up or falls silent.
#include "actors/runtime/job_leases.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "actors/metadata/peer_state.h"
#include "cluster/wire/health_report.h"

namespace stator::actors {
namespace {

class JobLeasesTest : public ::testing::Test {
 protected:
  static constexpr JobLeases::Position kLeader{.leads = true}, kHolder{.can_keep = true}, kBoth{true, true}, kNeither{};

  // Plans one round on both nodes, and returns the names of those that run the job.
  std::string plan(JobLeases::Position of_a, JobLeases::Position of_b) {
    std::string running = a_.should_run("restore/1", of_a) ? "a" : "";
    if (b_.should_run("restore/1", of_b)) running += "b";
    const auto from_a = a_.end_round(), from_b = b_.end_round();
    if (connected_ && from_a) peers_of_b_.record_leases(model::NodeId(1), *from_a);
    if (connected_ && from_b) peers_of_a_.record_leases(model::NodeId(2), *from_b);
    return running;
  }

  static JobLeases::Peers leases_in(PeerTable& peers) {
    return {std::bind_front(&PeerTable::is_leased, &peers), std::bind_front(&PeerTable::age_leases, &peers)};
  }

  PeerTable peers_of_a_, peers_of_b_;
  JobLeases a_{leases_in(peers_of_a_)}, b_{leases_in(peers_of_b_)};
  bool connected_ = true;
};

TEST_F(JobLeasesTest, AJobWithoutProgressFollowsTheLeader) {
  EXPECT_EQ(plan(kLeader, kNeither), "a");
  EXPECT_EQ(plan(kNeither, kLeader), "b");
}

TEST_F(JobLeasesTest, AJobStaysUntilItsNodeGivesItUp) {
  plan(kBoth, kNeither);
  for (int i = 0; i < 3 * JobLeases::kValidRounds; ++i) ASSERT_EQ(plan(kHolder, kLeader), "a");
  EXPECT_TRUE(b_.should_run("restore/2", kLeader));
  EXPECT_EQ(plan(kNeither, kLeader), "");
  EXPECT_EQ(plan(kNeither, kLeader), "b");
  EXPECT_FALSE(a_.end_round().has_value());
}

TEST_F(JobLeasesTest, TheLeaderTakesOverFromASilentNodeWhichYieldsWhenItReturns) {
  plan(kBoth, kNeither);
  connected_ = false;
  for (int i = 0; i < JobLeases::kValidRounds; ++i) ASSERT_EQ(plan(kHolder, kLeader), "a");
  EXPECT_EQ(plan(kHolder, kLeader), "ab");
  connected_ = true;
  plan(kHolder, kBoth);
  EXPECT_EQ(plan(kHolder, kBoth), "b");
}

TEST_F(JobLeasesTest, TwoHoldersThatDoNotLeadBothYield) {
  plan(kHolder, kHolder);
  EXPECT_EQ(plan(kHolder, kHolder), "");
}

TEST_F(JobLeasesTest, JobsBeyondTheLimitFollowTheLeader) {
  for (size_t i = 0; i < JobLeases::kLeasesMax; ++i) ASSERT_TRUE(a_.should_run(std::to_string(i), kHolder));
  EXPECT_FALSE(a_.should_run("moved", kHolder));
  EXPECT_TRUE(a_.should_run("led", kBoth));
  EXPECT_EQ(a_.end_round().value().size(), JobLeases::kLeasesMax);
}

TEST_F(JobLeasesTest, AnnouncementsSurviveTheWire) {
  for (const JobLeases::Names& jobs : {JobLeases::Names{}, JobLeases::Names{"backup/1", "export/2", "import/3"}})
    EXPECT_EQ(cluster::decode_job_leases(cluster::encode_job_leases(jobs)).value(), jobs);
  EXPECT_FALSE(cluster::decode_job_leases("no message").ok());
}

}  // namespace
}  // namespace stator::actors
