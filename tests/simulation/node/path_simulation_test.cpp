// Goal: simulated nodes really take the path that the seed has chosen (path.h), and both paths are deterministic.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>

#include "actors/replica/long_inputs.h"
#include "tests/simulation/node/both_paths.h"
#include "tests/simulation/node/http_thread.h"
#include "tests/simulation/node/served.h"

namespace stator::simulated {
namespace {

constexpr const char* kCreatePathTable = R"({"TableName":"Paths","BillingMode":"PAY_PER_REQUEST",
    "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]})";

std::string put_of_size(size_t bytes) {
  return R"({"TableName":"Paths","Item":{"k":{"S":"a"},"v":{"S":")" + std::string(bytes, 'v') + R"("}}})";
}

TEST(PathSimulation, DefaultSeedsGiveEachScenarioBothPaths) {
  EXPECT_NE(path_of_seed(1), path_of_seed(2));
  for (const uint64_t scenarios : {2U, 3U, 4U}) {
    std::set<std::pair<uint64_t, Path>> pairs;
    for (uint64_t seed = 1; seed <= 12; ++seed) {
      begin_run(seed);
      pairs.emplace(seed % scenarios, path_of_run());
    }
    EXPECT_EQ(pairs.size(), scenarios * kPaths.size());
  }
}

TEST_ON_BOTH_PATHS(PathSimulation, TheChosenPathIsTaken) {
  const bool in_place = path == Path::kInPlace;
  Served cluster(path, 1);
  Client client(cluster, cluster.counts, 2);
  const Host& host = *cluster.hosts().front();
  ASSERT_TRUE(client.call("CreateTable", kCreatePathTable).ok());
  sleep(10 * kSecond);

  const Host::Responses before = host.responses();
  ASSERT_TRUE(client.call("PutItem", put_of_size(1)).ok());
  EXPECT_EQ(host.responses().from_turns_in_place > before.from_turns_in_place, in_place);
  ASSERT_TRUE(client.call("GetItem", R"({"TableName":"Paths","Key":{"k":{"S":"a"}}})").ok());
  EXPECT_EQ(host.responses().from_flushes > before.from_flushes, in_place);
  EXPECT_EQ(host.http_thread() != nullptr && host.http_thread()->home_posts() > 0, in_place);
}

TEST_ON_BOTH_PATHS(PathSimulation, TheActorWritesALargeItem) {
  Served cluster(path, 1);
  Client client(cluster, cluster.counts, 2);
  const Host& host = *cluster.hosts().front();
  ASSERT_TRUE(client.call("CreateTable", kCreatePathTable).ok());
  sleep(10 * kSecond);

  const Host::Responses before = host.responses();
  EXPECT_TRUE(client.call("PutItem", put_of_size(actors::kLargeItemBytes + 1)).ok());
  EXPECT_EQ(host.responses().from_turns_in_place, before.from_turns_in_place);
}

TEST(PathSimulation, EqualSeedsGiveEqualRuns) {
  for (const uint64_t seed : {1U, 2U}) {
    SCOPED_TRACE(path_label(path_of_seed(seed)));
    const Report one = simulated::Run(seed).run(60 * kSecond, 2);
    const Report other = simulated::Run(seed).run(60 * kSecond, 2);
    EXPECT_EQ(one.trace, other.trace);
    EXPECT_EQ(one.switches, other.switches);
    EXPECT_EQ(one.probes, other.probes);
  }
}

}  // namespace
}  // namespace stator::simulated
