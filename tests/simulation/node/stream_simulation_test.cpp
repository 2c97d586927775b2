// Goal: a reader of a table's stream misses nothing and gets nothing twice while partitions split and machines lose their power.
// Drawn faults do the same to it in NodeSimulation.KeepsItsPromises; here they happen every time.
#include <gtest/gtest.h>

#include "tests/simulation/node/workload.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

constexpr int kSteps = 150;  // between two splits

TEST(StreamSimulation, AReaderFollowsThroughSplitsAndPowerCuts) {
  begin_run(1);
  Network::get().reset();
  Cluster cluster(1);
  cluster.begin(3);
  ClientCounts counts;
  Client client(cluster, counts, 1);
  const std::unique_ptr<Workload> workload = followed();
  std::string violation;
  try {
    workload->prepare(client);
    for (uint32_t partitions = 2; partitions <= 5; ++partitions) {
      for (int i = 0; i < kSteps; ++i) workload->step(client);
      EXPECT_TRUE(cluster.split("Followed", partitions, 60 * kSecond));
      for (int i = 0; i < kSteps; ++i) workload->step(client);
      for (const auto& host : cluster.hosts()) host->kill(true);
      for (const auto& host : cluster.hosts()) cluster.start(*host);
      EXPECT_TRUE(eventually([&] { return cluster.whole(); }, 60 * kSecond));
    }
    workload->verify(client, cluster);
  } catch (const simulation::Violation& thrown) {
    violation = thrown.what();
  }
  EXPECT_EQ(violation, "");
  std::printf("%s\n", workload->summary().c_str());
  cluster.end();
  Network::get().reset();
}

}  // namespace
}  // namespace stator::simulated
