// How long each fact about a peer lasts, and that changes from several threads do not undo each other.
#include "actors/metadata/peer_state.h"

#include <gtest/gtest.h>

#include <thread>
#include <utility>
#include <vector>

namespace stator::actors {
namespace {

class PeerTableTest : public ::testing::Test {
 protected:
  static constexpr model::NodeId kSelf{1}, kTwo{2}, kThree{3};

  void connect(model::NodeId node, uint64_t boot_epoch = 1) {
    net::LinkIdentity identity;
    identity.id = node;
    identity.link_address = "127.0.0.1:7000";
    identity.boot_epoch = boot_epoch;
    peers_.record_connection(identity, 0);
  }

  static cluster::Report report_of(std::vector<model::NodeId> reaches, uint64_t free_bytes = 0) {
    cluster::Report report;
    report.complete = report.running = true;
    report.reaches = std::move(reaches);
    report.disk.emplace().free_bytes = free_bytes;
    report.load = cluster::encode_load_report({4});
    return report;
  }

  static cluster::ClusterState cluster_of(const std::vector<model::NodeId>& nodes) {
    cluster::ClusterState state;
    for (const model::NodeId id : nodes) state.nodes[id].id = id;
    return state;
  }

  PeerTable peers_;
};

TEST_F(PeerTableTest, ALossEndsTheConnectionsFactsAndALateReportDoesNotReviveThem) {
  connect(kTwo);
  peers_.record_report(kTwo, report_of({kSelf}, 100), 0);
  const auto before = peers_.snapshot();
  peers_.record_loss(kTwo);
  peers_.record_report(kTwo, report_of({kSelf}, 200), 0);

  EXPECT_TRUE(peers_.snapshot()->connected().empty());
  EXPECT_FALSE(peers_.of(kTwo)->reaches(kSelf));
  EXPECT_EQ(peers_.of(kTwo)->disk.value().free_bytes, 100U);
  EXPECT_EQ(peers_.of(kTwo)->address, "127.0.0.1:7000");
  EXPECT_TRUE(before->of(kTwo).reaches(kSelf));
  EXPECT_NE(before->of(kTwo).connection.value().load, nullptr);

  connect(kTwo, 2);
  EXPECT_EQ(peers_.of(kTwo)->connection.value().load, nullptr);
  peers_.record_report(kTwo, report_of({kSelf}), 0);
  EXPECT_EQ(peers_.of(kTwo)->history.crashes(), 1U);
}

TEST_F(PeerTableTest, AVerdictOutlastsTheConnectionUntilItExpires) {
  const cluster::Verdict hung{cluster::Impairment::kNodeHung};
  connect(kTwo);
  peers_.record_health(kTwo, {.verdict = hung});
  peers_.record_loss(kTwo);
  for (int i = 0; i < PeerState::kHealthValidSamples; ++i) peers_.age_health_reports();
  EXPECT_EQ(peers_.of(kTwo)->verdict(), hung);
  peers_.age_health_reports();
  EXPECT_TRUE(peers_.of(kTwo)->verdict().sound());
}

TEST_F(PeerTableTest, APeerThatSendsNoVerdictCanStillSayThatItIsUnfit) {
  cluster::Report report = report_of({kSelf});
  report.impaired = true;
  connect(kTwo);
  peers_.record_report(kTwo, report, 0);
  EXPECT_TRUE(peers_.of(kTwo)->verdict().has(cluster::Impairment::kUnspecified));
  peers_.record_loss(kTwo);
  connect(kTwo);
  EXPECT_TRUE(peers_.of(kTwo)->verdict().sound());
}

TEST_F(PeerTableTest, ANodeIsSilentOnlyIfNoConnectedPeerReachesIt) {
  const cluster::ClusterState state = cluster_of({kSelf, kTwo, kThree});
  connect(kTwo);
  peers_.note_silence(state, kSelf, 200);
  peers_.note_silence(state, kSelf, 400);
  EXPECT_EQ(peers_.of(kSelf)->silent_millis(900), 0);
  EXPECT_EQ(peers_.of(kTwo)->silent_millis(900), 0);
  EXPECT_EQ(peers_.of(kThree)->silent_millis(900), 700);
  peers_.record_report(kTwo, report_of({kSelf, kThree}), 0);
  peers_.note_silence(state, kSelf, 1'000);
  EXPECT_EQ(peers_.of(kThree)->silent_millis(1'500), 0);
  peers_.record_loss(kTwo);
  peers_.note_silence(state, kSelf, 2'000);
  EXPECT_EQ(peers_.of(kTwo)->silent_millis(2'500), 500);
  EXPECT_EQ(peers_.of(kThree)->silent_millis(2'500), 500);
}

TEST_F(PeerTableTest, OnlyTheClocksOfFormerMembersAreForgotten) {
  constexpr model::NodeId kNewcomer{4};
  cluster::ClusterState state = cluster_of({kSelf, kThree});
  state.cluster_id[0] = 1;
  state.allocated.node = kNewcomer.value;
  for (const model::NodeId node : {kTwo, kThree, kNewcomer}) peers_.record_clock(node, 500, 100);
  peers_.record_loss(kThree);
  peers_.forget_former_members(state);
  EXPECT_FALSE(peers_.of(kTwo)->clock.distance().has_value());
  EXPECT_EQ(peers_.of(kThree)->clock.distance(), 400);
  EXPECT_EQ(peers_.of(kNewcomer)->clock.distance(), 400);
}

TEST_F(PeerTableTest, AJobThatAgesLeasesNeverUndoesALoss) {
  constexpr int kRounds = 5'000;
  peers_.record_leases(kTwo, {"backup/1"});
  std::thread job([this] {
    for (int i = 0; i < kRounds; ++i) peers_.age_leases(kRounds + 1);
  });
  int revived = 0;
  for (int i = 0; i < kRounds; ++i) {
    connect(kTwo);
    peers_.record_loss(kTwo);
    revived += peers_.of(kTwo)->connection ? 1 : 0;
  }
  job.join();
  EXPECT_EQ(revived, 0);
  EXPECT_EQ(peers_.of(kTwo)->lease_age, kRounds);
}

}  // namespace
}  // namespace stator::actors
