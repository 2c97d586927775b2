// Goal: a router tells its client what holds, whatever the other nodes answer, and however little this one has heard yet: a write
// that may have been done is not said to be refused, and nothing is refused for what a table was before. The test is the other
// nodes.
#include "actors/router/router.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <set>
#include <thread>

#include "model/index.h"
#include "tests/unit/actors/router_testing.h"

namespace stator::actors::router_testing {
namespace {

// Beside the table, there is one that holds its vector index "near". That has this id, and so has its first partition.
RoutesPtr vector_routes_of(uint64_t id, uint32_t partitions) {
  cluster::ClusterState state;
  model::Table table = cluster::test_table();
  table.id = model::TableId(1);
  model::GlobalIndex& index = table.global_indexes.emplace_back();
  index.name = "near";
  index.status = model::TableStatus::kActive;
  index.vector.emplace().dimensions = 1;
  state.tables.put(table);
  cluster::Partition partition;
  partition.id = PartitionId(1);
  partition.table = table.id;
  state.partitions.put(partition);
  table.index_of = model::IndexOf{table.id, index.number};
  table.name = model::index_table_name(table.name, index.name);
  partition.table = table.id = model::TableId(id);
  state.tables.put(table);
  PartitionRoutes routes;
  for (uint32_t i = 0; i < partitions; ++i) {
    partition.id = PartitionId(id + i);
    partition.range = model::segment_range(i, partitions);
    partition.range_epoch = partitions;
    state.partitions.put(partition);
    auto route = std::make_shared<PartitionRoute>();
    route->leader = 2;
    routes.insert_or_assign(partition.id, std::move(route));
  }
  return std::make_shared<const Routes>(Routes{cluster::PartitionMap(state), {}, std::move(routes)});
}

RoutesPtr no_tables() {
  return std::make_shared<const Routes>(Routes{cluster::PartitionMap(cluster::ClusterState{}), {}, {}});
}

// The regression: the second node knew nothing of what the first one may have done, and its "nothing was done" went to the client.
TEST_F(RouterTest, AWriteThatMayHaveBeenDoneIsNotSaidToBeRefused) {
  lost_turn_ = 1;
  answer_ = [](size_t turn) -> AnyAnswer {
    if (turn == 1) return api::not_leading("The connection broke");
    if (turn == 2) return api::service_unavailable("There is too much to do", 50);
    return api::Answer(api::ItemAnswer{});
  };
  EXPECT_EQ(cluster::text_of(execute("PutItem", cluster::put("a", "1"))), "ok");
  EXPECT_EQ(asked_.size(), 3u);
}

TEST_F(RouterTest, AWriteThatWasNeverDoneIsRefusedAtOnce) {
  answer_ = [](size_t turn) -> AnyAnswer {
    if (turn == 1) return api::not_leading("This node does not lead");
    return api::service_unavailable("There is too much to do", 50);
  };
  EXPECT_EQ(cluster::text_of(execute("PutItem", cluster::put("a", "1"))), "ServiceUnavailable");
  EXPECT_EQ(asked_.size(), 2u);
}

// The regression: that a node was asked, and did not lead, left the outcome in doubt.
TEST_F(RouterTest, AWriteThatFindsNoRoomIsInDoubtOnlyWhereANodeDidNotAnswer) {
  body_ = std::make_shared<const std::string>(kRouterParkedBytesMax, ' ');
  answer_ = [](size_t) -> AnyAnswer { return api::not_leading("This node does not lead"); };
  lost_turn_ = 2;
  EXPECT_EQ(cluster::text_of(execute("PutItem", cluster::put("a", "1"))), "ServiceUnavailable");
  EXPECT_EQ(cluster::text_of(execute("PutItem", cluster::put("a", "1"))), "InternalServerError");
  EXPECT_EQ(asked_.size(), 2u);
}

TEST_F(RouterTest, ANodeWithoutAReplicaReadsInItsZoneWhatItHasAcknowledged) {
  Routes routes = *router_->routes();
  cluster::ClusterState state;
  const cluster::TableRoute& table = *routes.map.find(cluster::test_table().name);
  state.tables.put(*table.table);
  cluster::Partition partition = *table.partitions.front();
  for (const uint64_t node : {2, 3, 4}) partition.replicas.push_back({model::ReplicaId(node), model::NodeId(node)});
  state.partitions.put(partition);
  routes.map = cluster::PartitionMap(state);
  routes.same_zone = {self(), model::NodeId(3)};
  router_->publish(std::make_shared<const Routes>(routes));
  answer_ = [](size_t turn) -> AnyAnswer {
    if (turn == 6) return api::not_leading("This follower is behind");
    return api::Answer(api::ItemAnswer{});
  };
  const auto get = [&](const std::string& consistent = "false") {
    const std::string json = R"({"TableName":")" + cluster::test_table().name + R"(","Key":{"k":{"S":"a"}},"ConsistentRead":)";
    EXPECT_TRUE(execute("GetItem", json + consistent + "}").ok());
  };
  applied_ = 10;
  get();  // only the leader knows what this node acknowledged before its start
  get();
  applied_ = 11;
  EXPECT_TRUE(execute("PutItem", cluster::put("a", "1")).ok());
  get();
  get("true");
  get();
  const decltype(asked_nodes_) expected{{2, 0}, {3, 10}, {2, 0}, {3, 11}, {2, 0}, {3, 11}, {2, 11}};
  EXPECT_EQ(std::exchange(asked_nodes_, {}), expected);
  impaired_ = model::NodeId(3);
  for (int i = 0; i < 10; ++i) get();
  EXPECT_EQ(std::set(asked_nodes_.begin(), asked_nodes_.end()), (std::set<std::pair<uint64_t, raft::Index>>{{2, 11}, {4, 11}}));
  // A late read also goes to a second replica, which must be as fresh. The loser's response is ignored.
  asked_nodes_.clear();
  stalled_ = std::exchange(impaired_, {});
  get();
  impaired_ = std::exchange(stalled_, model::NodeId(2));
  routes.route(partition.id)->reads_for_leader = 1;
  get();
  for (Forwarded& late : std::exchange(held_, {})) late(cluster::ForwardAnswer{api::not_leading("It broke"), 0, true});
  EXPECT_EQ(asked_nodes_, (decltype(asked_nodes_){{3, 11}, {2, 11}, {2, 11}, {4, 11}}));
}

// --- what this node has not heard yet ---

struct ClientCall {
  std::string operation, json;
  api::Answer answer;  // of the partition's leader
};

// Of the item whose key is the number 1.
std::vector<ClientCall> calls_by_number() {
  const api::BatchAnswer one{{api::ItemAnswer{}}};
  return {
      {"GetItem", R"({"TableName":"Tab","ConsistentRead":true,"Key":{"k":{"N":"1"}}})", api::ItemAnswer{}},
      {"PutItem", R"({"TableName":"Tab","Item":{"k":{"N":"1"}}})", api::ItemAnswer{}},
      {"UpdateItem", R"({"TableName":"Tab","Key":{"k":{"N":"1"}}})", api::ItemAnswer{}},
      {"DeleteItem", R"({"TableName":"Tab","Key":{"k":{"N":"1"}}})", api::ItemAnswer{}},
      {"BatchGetItem", R"({"RequestItems":{"Tab":{"ConsistentRead":true,"Keys":[{"k":{"N":"1"}}]}}})", one},
      {"BatchWriteItem", R"({"RequestItems":{"Tab":[{"PutRequest":{"Item":{"k":{"N":"1"}}}}]}})", one},
      {"Query", R"({"TableName":"Tab","ConsistentRead":true,"KeyConditionExpression":"k = :k",
                    "ExpressionAttributeValues":{":k":{"N":"1"}}})", api::PageAnswer{}},
  };
}

// The regression: the keys of the table that was dropped refused them.
TEST_F(RouterTest, ATableThatWasMadeAnewIsNotTakenForTheOldOne) {
  for (const ClientCall& call : calls_by_number()) {
    router_->publish(routes_of(7, AttributeType::kS));
    current_ = routes_of(8, AttributeType::kN);
    asked_.clear();
    refreshes_ = 0;
    answer_ = [&](size_t) -> AnyAnswer { return call.answer; };
    EXPECT_EQ(cluster::text_of(execute(call.operation, call.json)), "ok") << call.operation;
    EXPECT_EQ(asked_, std::vector{PartitionId(8)}) << call.operation;
    EXPECT_EQ(refreshes_, 1u) << call.operation;
  }
}

TEST_F(RouterTest, WhatTheTableRefusesIsRefusedOnceThisNodeIsSure) {
  for (const ClientCall& call : calls_by_number()) {
    for (const bool exists : {true, false}) {
      router_->publish(exists ? routes_of(7, AttributeType::kS) : no_tables());
      refreshes_ = 0;
      EXPECT_EQ(cluster::text_of(execute(call.operation, call.json)),
                exists ? "ValidationException" : "ResourceNotFoundException")
          << call.operation;
      EXPECT_EQ(refreshes_, 1u) << call.operation;
    }
  }
  EXPECT_TRUE(asked_.empty());
}

TEST_F(RouterTest, WithoutTheMetadataNothingIsSaidOfTables) {
  freshness_ = Freshness::kLate;
  for (const ClientCall& call : calls_by_number())
    EXPECT_EQ(cluster::text_of(execute(call.operation, call.json)), "InternalServerError") << call.operation;
}

TEST_F(RouterTest, WhereTooMuchWaitsForTheMetadataItMayBeTriedAgain) {
  freshness_ = Freshness::kFull;
  for (const ClientCall& call : calls_by_number())
    EXPECT_EQ(cluster::text_of(execute(call.operation, call.json)), "ServiceUnavailable") << call.operation;
  EXPECT_TRUE(asked_.empty());
}

// --- tables that go while they are asked ---

constexpr std::string_view kGetTwo =
    R"({"RequestItems":{"Tab":{"ConsistentRead":true,"Keys":[{"k":{"S":"a"}},{"k":{"S":"b"}}]}}})";

TEST_F(RouterTest, ABatchGoesOnInATableThatWasMadeAnew) {
  answer_ = [this](size_t turn) -> AnyAnswer {
    if (turn != 1) return api::Answer(api::BatchAnswer{{api::ItemAnswer{}, api::ItemAnswer{}}});
    router_->publish(routes_of(8, AttributeType::kS));
    return api::not_leading("The partition is gone");
  };
  EXPECT_EQ(cluster::text_of(execute("BatchGetItem", std::string(kGetTwo))), "ok");
  EXPECT_EQ(asked_, (std::vector{PartitionId(7), PartitionId(8)}));
  EXPECT_EQ(refreshes_, 0u);
}

TEST_F(RouterTest, ABatchIsNotTakenToATableWithOtherKeys) {
  answer_ = [this](size_t turn) -> AnyAnswer {
    if (turn != 1) return api::internal_error("The new table was asked");
    router_->publish(routes_of(8, AttributeType::kN));
    return api::not_leading("The partition is gone");
  };
  EXPECT_EQ(cluster::text_of(execute("BatchGetItem", std::string(kGetTwo))), "ValidationException");
  EXPECT_EQ(asked_, std::vector{PartitionId(7)});
  EXPECT_EQ(refreshes_, 1u);
}

// The regression: this node heard first of the end of the old table, and said that there was none.
TEST_F(RouterTest, ATableThatWentIsLookedForOnceMore) {
  const ClientCall calls[] = {
      {"PutItem", cluster::put("a", "1"), api::ItemAnswer{}},
      {"BatchGetItem", std::string(kGetTwo), api::BatchAnswer{{api::ItemAnswer{}, api::ItemAnswer{}}}},
  };
  for (const ClientCall& call : calls) {
    router_->publish(routes_of(7, AttributeType::kS));
    current_ = routes_of(8, AttributeType::kS);
    asked_.clear();
    refreshes_ = 0;
    answer_ = [&](size_t turn) -> AnyAnswer {
      if (turn != 1) return call.answer;
      router_->publish(no_tables());
      return api::not_leading("The partition is gone");
    };
    EXPECT_EQ(cluster::text_of(execute(call.operation, call.json)), "ok") << call.operation;
    EXPECT_EQ(asked_, (std::vector{PartitionId(7), PartitionId(8)})) << call.operation;
    EXPECT_EQ(refreshes_, 1u) << call.operation;
  }
}

// Nothing that it has read of the old one is in it.
TEST_F(RouterTest, APageBeginsAgainInATableThatWasMadeAnew) {
  router_->publish(routes_of(7, AttributeType::kS, 2));
  answer_ = [this](size_t turn) -> AnyAnswer {
    if (turn == 2) {
      router_->publish(routes_of(20, AttributeType::kN));
      return api::not_leading("The partition is gone");
    }
    api::PageAnswer page;
    page.count = 5;
    return api::Answer(std::move(page));
  };
  const AnyAnswer answer = execute("Scan", R"({"TableName":"Tab","ConsistentRead":true})");
  ASSERT_EQ(cluster::text_of(answer), "ok");
  EXPECT_EQ(std::get<api::PageAnswer>(*answer).count, 5u);
  EXPECT_EQ(asked_, (std::vector{PartitionId(7), PartitionId(8), PartitionId(20)}));
}

// The regression: parts that came too late, at the same time, each answered the batch.
TEST_F(RouterTest, ABatchThatTheNodeDoesNotFinishIsAnsweredOnce) {
  router_->publish(routes_of(7, AttributeType::kS, 16));
  holds_ = true;
  std::string keys;
  for (size_t i = 0; i < 50; ++i) keys += (i == 0 ? "" : ",") + (R"({"k":{"S":")" + std::to_string(i) + R"("}})");
  net::CallContext context;
  context.deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  std::atomic<size_t> answers{0};
  router_->execute(
      cluster::request_of("BatchGetItem", R"({"RequestItems":{"Tab":{"ConsistentRead":true,"Keys":[)" + keys + "]}}}"), context,
      [&answers](const AnyAnswer& answer) {
        EXPECT_FALSE(answer.ok());
        ++answers;
      });
  ASSERT_GT(held_.size(), 1u);
  router_->stop();
  std::vector<std::thread> partitions;
  for (Forwarded& done : held_)
    partitions.emplace_back([&done] { done(cluster::ForwardAnswer{api::Answer(api::BatchAnswer{}), 0}); });
  for (std::thread& partition : partitions) partition.join();
  EXPECT_EQ(answers.load(), 1u);
}

TEST_F(RouterTest, AStepOfATransactionIsNotRepeatedOnceTheRouterHasStopped) {
  holds_ = true;
  std::optional<AnyAnswer> answer;
  router_->transactions().step(api::TransactionPhase::kCancel, std::make_shared<const api::TransactionNames>(),
                               {{"Tab", "key", {}, model::TableId(7)}}, std::chrono::steady_clock::time_point::max(),
                               [&answer](AnyAnswer result) { answer = std::move(result); });
  await_routers();
  ASSERT_EQ(held_.size(), 1u);
  router_->stop();
  std::exchange(held_.front(), {})(cluster::ForwardAnswer{api::not_leading("The connection broke"), 0});
  ASSERT_TRUE(answer && !answer->ok());
  EXPECT_EQ(answer->error().code, api::ErrorCode::kServiceUnavailable);
}

// The regression: the repetition needed room among the calls that wait. It asked for that without a pause until it got some.
TEST_F(RouterTest, AStepOfATransactionIsRepeatedThoughTheRouterIsFull) {
  answer_ = [this](size_t turn) -> AnyAnswer {
    if (!asked_for_step_) return api::not_leading("This node does not lead");
    if (turn == 2) return api::service_unavailable("There is too much to do", 50);
    return api::Answer(api::BatchAnswer{});
  };
  net::CallContext context;
  context.deadline = std::chrono::steady_clock::time_point::max();
  context.body = std::make_shared<const std::string>(kRouterParkedBytesMax - held_bytes(nullptr), ' ');
  const auto displaced = std::make_shared<std::atomic<bool>>(false);
  router_->execute(cluster::request_of("PutItem", cluster::put("a", "1")), context,
                   [displaced](const AnyAnswer&) { *displaced = true; });
  const auto promise = std::make_shared<std::promise<AnyAnswer>>();
  auto future = promise->get_future();
  router_->transactions().step(api::TransactionPhase::kCancel, std::make_shared<const api::TransactionNames>(),
                               {{"Tab", "key", {}, model::TableId(7)}}, std::chrono::steady_clock::now() + std::chrono::seconds(60),
                               [promise](AnyAnswer result) { promise->set_value(std::move(result)); });
  while (future.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready) router_->tick();
  EXPECT_TRUE(future.get().ok());
  EXPECT_FALSE(*displaced) << "the write that fills the router still waits";
}

constexpr const char* kNearSearch = R"({"TableName":"Tab","IndexName":"near","SearchVector":[{"N":"1"}],"TopK":100})";

AnyAnswer one_search_hit(size_t number, size_t bytes = 2) {
  api::PageAnswer page;
  page.search = {{{static_cast<double>(number), std::to_string(number), std::string(bytes, ' ')}}, 100};
  return api::Answer(std::move(page));
}

std::string keys_of_hits(const AnyAnswer& answer) {
  if (!answer.ok()) return answer.error().message;
  std::string keys;
  for (const api::SearchHit& hit : std::get<api::PageAnswer>(*answer).search.hits) keys += hit.key;
  return keys;
}

TEST_F(RouterTest, ASearchAsksBothHalvesOfAPartitionThatHasSplit) {
  router_->publish(vector_routes_of(10, 1));
  answer_ = [this](size_t turn) -> AnyAnswer {
    if (turn > 1) return one_search_hit(turn);
    router_->publish(vector_routes_of(10, 2));
    return api::not_leading("The partition has split");
  };
  EXPECT_EQ(keys_of_hits(execute("SearchVectors", kNearSearch)), "23");
  EXPECT_EQ(asked_, (std::vector{PartitionId(10), PartitionId(10), PartitionId(11)}));
}

TEST_F(RouterTest, ASearchKeepsNothingOfAnIndexThatWasReplaced) {
  router_->publish(vector_routes_of(10, 2));
  answer_ = [this](size_t turn) -> AnyAnswer {
    if (turn != 2) return one_search_hit(turn);
    router_->publish(vector_routes_of(20, 2));
    return api::not_leading("The partition's table was deleted");
  };
  EXPECT_EQ(keys_of_hits(execute("SearchVectors", kNearSearch)), "34");
}

TEST_F(RouterTest, ATimeoutTellsASilentLeaderFromAMissingOne) {
  const std::string put = cluster::put("a", "1");
  answer_ = [](size_t) { return AnyAnswer(api::not_leading("no answer")); };
  timeout_ = {};
  lost_turn_ = 1;
  EXPECT_EQ(execute("PutItem", put).error().message, "The leader of the item's partition did not answer; the request timed out");
  EXPECT_EQ(execute("PutItem", put).error().message, "The item's partition has no leader; the request timed out");
}

TEST_F(RouterTest, SearchesHoldABoundedNumberOfCallsAndBytes) {
  router_->publish(vector_routes_of(10, 20));
  holds_ = true;
  std::vector<std::string> ended;
  net::CallContext context;
  context.deadline = std::chrono::steady_clock::time_point::max();
  for (size_t search = 0; search < 5; ++search) {
    const size_t before = held_.size();
    router_->execute(cluster::request_of("SearchVectors", kNearSearch), context,
                     [&](const AnyAnswer& answer) { ended.push_back(keys_of_hits(answer)); });
    await_routers();
    ASSERT_EQ(held_.size() - before, 8U);
    Forwarded last = std::move(held_.back());
    held_.pop_back();
    last(cluster::ForwardAnswer{one_search_hit(1, 15'000'000), 0});
    await_routers();
  }
  EXPECT_EQ(ended, std::vector<std::string>{"Too many search results are in memory"});
  for (Forwarded& call : held_) call(cluster::ForwardAnswer{api::internal_error("A disk failed"), 0});
  await_routers();
  EXPECT_EQ(ended.size(), 5U);
  holds_ = false;
  router_->publish(vector_routes_of(10, 2));
  answer_ = [](size_t turn) { return one_search_hit(turn, 8'000'000); };
  EXPECT_TRUE(execute("SearchVectors", kNearSearch).ok()) << "searches that have ended hold nothing";
}

}  // namespace
}  // namespace stator::actors::router_testing
