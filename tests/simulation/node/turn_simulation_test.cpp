// Goal: the HTTP thread of a simulated node runs short turns and small reads itself, but no long turn, and runs are
// deterministic.
#include <gtest/gtest.h>

#include <string>

#include "actors/replica/long_inputs.h"
#include "tests/simulation/node/served.h"

namespace stator::simulated {
namespace {

constexpr const char* kCreatePathTable = R"({"TableName":"Paths","BillingMode":"PAY_PER_REQUEST",
    "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]})";

std::string put_of_size(size_t bytes) {
  return R"({"TableName":"Paths","Item":{"k":{"S":"a"},"v":{"S":")" + std::string(bytes, 'v') + R"("}}})";
}

TEST(TurnSimulation, TheHttpThreadServesSmallItems) {
  Served cluster(1);
  Client client(cluster, cluster.counts, 2);
  const Host& host = *cluster.hosts().front();
  ASSERT_TRUE(client.call("CreateTable", kCreatePathTable).ok());
  sleep(10 * kSecond);

  const Host::Responses before = host.responses();
  ASSERT_TRUE(client.call("PutItem", put_of_size(1)).ok());
  EXPECT_GT(host.responses().from_http_turns, before.from_http_turns);
  ASSERT_TRUE(client.call("GetItem", R"({"TableName":"Paths","Key":{"k":{"S":"a"}}})").ok());
  EXPECT_GT(host.responses().from_flushes, before.from_flushes);
}

TEST(TurnSimulation, AWorkerWritesALargeItem) {
  Served cluster(1);
  Client client(cluster, cluster.counts, 2);
  const Host& host = *cluster.hosts().front();
  ASSERT_TRUE(client.call("CreateTable", kCreatePathTable).ok());
  sleep(10 * kSecond);

  const Host::Responses before = host.responses();
  EXPECT_TRUE(client.call("PutItem", put_of_size(actors::kLargeItemBytes + 1)).ok());
  EXPECT_EQ(host.responses().from_http_turns, before.from_http_turns);
}

TEST(TurnSimulation, EqualSeedsGiveEqualRuns) {
  for (const uint64_t seed : {1U, 2U}) {
    SCOPED_TRACE(seed);
    const Report one = simulated::Run(seed).run(60 * kSecond, 2);
    const Report other = simulated::Run(seed).run(60 * kSecond, 2);
    EXPECT_EQ(one.trace, other.trace);
    EXPECT_EQ(one.switches, other.switches);
    EXPECT_EQ(one.probes, other.probes);
  }
}

}  // namespace
}  // namespace stator::simulated
