// Goal: the console's rings tell what happened, and stay within their bounds.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/json_fields.h"
#include "monitoring/metrics.h"
#include "net/console/cluster_events.h"
#include "net/console/request_history.h"

namespace stator::net {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

ClusterSnapshot three_nodes_with(size_t tables) {
  ClusterSnapshot snapshot;
  snapshot.metadata_leader = 1;
  for (const uint64_t node : {1, 2, 3}) snapshot.nodes[node] = {true, "member", "http://node" + std::to_string(node)};
  for (size_t i = 0; i < tables; ++i) snapshot.tables["t" + std::to_string(i)]["1"] = {2, {1, 2, 3}};
  return snapshot;
}

// "KIND NODE FROM COUNT", the newest first.
std::vector<std::string> event_lines(const ClusterEvents& events) {
  api::json::Parser parser;
  std::vector<std::string> lines;
  for (const auto& event : api::json::objects_field(*parser.parse(events.json()), "events")) {
    std::string line = *api::json::text_field(event, "kind");
    for (const char* name : {"node", "from", "count"}) line += " " + std::to_string(*api::json::number_field(event, name));
    lines.push_back(line);
  }
  return lines;
}

TEST(ClusterEvents, AFailoverOfManyPartitionsIsOneEvent) {
  ClusterEvents events;
  ClusterSnapshot now = three_nodes_with(1'000);
  events.add(now, 1);
  now.nodes[2].connected = false;
  for (const uint64_t leader : {0, 3}) {
    for (auto& [name, table] : now.tables) table["1"].leader = leader;
    events.add(now, 2);
  }
  EXPECT_THAT(event_lines(events), ElementsAre("election 3 2 1000", "node_down 2 0 1", "started 0 0 1"));
  EXPECT_THAT(events.json(), HasSubstr(R"("tables":["t0","t1","t10"],"more_tables":true)"));
}

TEST(ClusterEvents, TellsSplitsMovesAndTables) {
  ClusterEvents events;
  ClusterSnapshot now = three_nodes_with(3);
  events.add(now, 1);
  now.nodes[4] = {true, "member", "http://node4"};
  now.tables["t0"]["2"] = {1, {1, 2, 3}};
  now.tables["t1"]["1"].replicas = {1, 2, 4};
  now.tables.erase("t2");
  now.tables["u"] = now.tables["u/index"] = {};
  events.add(now, 2);
  EXPECT_THAT(event_lines(events), ElementsAre("table_deleted 0 0 1", "table_created 0 0 1", "move 4 3 1", "split 0 0 1",
                                               "node_joined 4 0 1", "started 0 0 1"));
  EXPECT_EQ(events.admin_address(4), "http://node4");
  EXPECT_EQ(events.admin_address(5), "");
}

TEST(ClusterEvents, WhatANodeLearnsAtItsStartIsNoEvent) {
  ClusterEvents events;
  events.add({}, 1);
  events.add(three_nodes_with(2), 2);
  EXPECT_THAT(event_lines(events), ElementsAre("started 0 0 1"));
}

TEST(ClusterEvents, KeepsTheNewest) {
  ClusterEvents events;
  ClusterSnapshot now = three_nodes_with(0);
  for (size_t i = 0; i < 2 * kClusterEventsMax; ++i) {
    now.nodes[3].connected = i % 2 == 0;
    events.add(now, 1);
  }
  EXPECT_EQ(event_lines(events).size(), kClusterEventsMax);
  EXPECT_EQ(event_lines(events).front(), "node_down 3 0 1");
}

size_t sample_count(const RequestHistory& history, int64_t since_ms) {
  api::json::Parser parser;
  return api::json::objects_field(*parser.parse(history.json(since_ms)), "samples").size();
}

TEST(RequestHistory, ASampleHasWhatHappenedSinceTheLastOne) {
  monitoring::Metrics metrics("1");
  RequestHistory history;
  metrics.operation("GetItem").request_duration_seconds.Observe(1);
  history.add(metrics.collect(), 2'000);
  metrics.operation("GetItem").request_duration_seconds.Observe(0.00005);
  metrics.operation("PutItem").request_duration_seconds.Observe(0.0002);
  metrics.operation("CreateTable").request_duration_seconds.Observe(0.0002);
  metrics.operation("PutItem").throttled_requests_total.Increment(4);
  metrics.errors(monitoring::ErrorClass::kUser, "ValidationException").Increment(2);
  metrics.errors(monitoring::ErrorClass::kSystem, "InternalServerError").Increment(3);
  history.add(metrics.collect(), 4'000);
  EXPECT_THAT(history.json(0), HasSubstr(R"([{"at":4000,"duration":2000,"reads":1,"writes":1,"others":1,"client_errors":2,)"
                                         R"("server_errors":3,"throttled":4,"latency":[1,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0]}])"));
}

TEST(RequestHistory, KeepsFifteenMinutesAndFollowsTheClock) {
  RequestHistory history;
  for (int64_t i = 1; i <= 1'000; ++i) history.add({}, i * 2'000);
  EXPECT_EQ(sample_count(history, 0), 450U);
  EXPECT_EQ(sample_count(history, 998 * 2'000), 2U);
  history.add({}, 2'000);
  history.add({}, 4'000);
  EXPECT_EQ(sample_count(history, 0), 1U);
}

}  // namespace
}  // namespace stator::net
