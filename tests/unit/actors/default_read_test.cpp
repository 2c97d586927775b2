// Goal: the router serves a default read from a replica only if that has applied every write that this node has acknowledged. The
// test plays the other nodes, and the replica of this one.
#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "cluster/transactions/transaction_rows.h"
#include "tests/unit/actors/router_testing.h"

namespace stator::actors::router_testing {
namespace {

class DefaultReadTest : public RouterTest {
 protected:
  using Asked = std::vector<std::pair<uint64_t, raft::Index>>;

  DefaultReadTest() {
    answer_ = [](size_t) { return AnyAnswer(api::Answer(api::ItemAnswer{})); };
  }

  PartitionRoute& route() { return *router_->routes()->route(PartitionId(7)); }

  // Gives this node a resting voter of the only partition.
  PartitionPort& add_replica(raft::Index applied) {
    storage::PartitionState state;
    state.partition = PartitionId(7);
    state.replica = model::ReplicaId(1);
    state.table = model::TableId(7);
    state.space = *store_->items().allocate_space();
    state.applied.index = applied;
    const storage::ApplyBatch batch{state, {}, {}, {}};
    EXPECT_TRUE(store_->items().apply({&batch, 1}).ok());
    const auto port =
        std::make_shared<PartitionPort>(state, readers_, mailbox_, std::make_shared<UpkeepPort>(mailbox_, 1), nullptr);
    port->publish_turn({.is_voter = true});
    const auto slot = std::make_shared<PortSlot>();
    slot->fill(port);
    Routes routes = *router_->routes();
    routes.ports.insert_or_assign(state.partition, slot);
    router_->publish(std::make_shared<const Routes>(std::move(routes)));
    return *port;
  }

  // Returns the other nodes that were asked, each with the floor.
  Asked get(const std::string& key = "a") {
    asked_nodes_.clear();
    EXPECT_TRUE(execute("GetItem", R"({"TableName":"Tab","Key":{"k":{"S":")" + key + R"("}}})").ok());
    return asked_nodes_;
  }

  const std::shared_ptr<ReplicaMailbox> mailbox_ = std::make_shared<ReplicaMailbox>(&refuse);
};

TEST_F(DefaultReadTest, TheLeaderServesTheFirstReadAndAFollowerThatHasCaughtUpTheOthers) {
  PartitionPort& port = add_replica(5);
  applied_ = 10;
  EXPECT_EQ(get(), (Asked{{2, 0}}));
  EXPECT_EQ(get(), (Asked{{2, 10}}));
  port.publish_applied(10, {});
  EXPECT_EQ(get(), Asked{});
}

TEST_F(DefaultReadTest, ALeaderThatWasReplacedDoesNotServeBelowTheFloor) {
  PartitionPort& port = add_replica(applied_ = 10);
  get();
  port.publish_serving(true, false);
  ASSERT_EQ(get(), Asked{});
  applied_ = 12;
  ASSERT_TRUE(execute("PutItem", cluster::put("a", "1")).ok());
  EXPECT_EQ(get(), (Asked{{2, 12}}));
}

// Background jobs slow down by these waits, so a read that is not measured would not be protected from them.
TEST_F(DefaultReadTest, TheWaitForAReaderIsMeasuredOnAFollowerAndOnALeader) {
  PartitionPort& port = add_replica(applied_ = 10);
  get();
  for (const bool serving : {false, true}) {
    port.publish_serving(serving, false);
    asked_nodes_.clear();
    RequestBatch batch(readers_);  // holds the read back until its flush
    const auto trace = std::make_shared<os::RequestTrace>(os::WorkClock::now());
    const auto served = std::make_shared<std::promise<bool>>();
    router_->execute(cluster::request_of("GetItem", R"({"TableName":"Tab","Key":{"k":{"S":"a"}}})"),
                     {.deadline = os::WorkClock::now() + timeout_, .batch = &batch, .trace = trace},
                     [served](const AnyAnswer& result) { served->set_value(result.ok()); });
    const auto flush_at = os::WorkClock::now() + std::chrono::milliseconds(3);
    while (os::WorkClock::now() < flush_at) std::this_thread::yield();
    batch.flush();
    EXPECT_TRUE(served->get_future().get());
    EXPECT_EQ(asked_nodes_, Asked{});
    EXPECT_GE(trace->longest_wait().count(), 2'000) << "serving: " << serving;
  }
}

TEST_F(DefaultReadTest, AWriteThatThisNodeLedCountsAfterItsReplicaHasMovedAway) {
  const RoutesPtr without_replica = router_->routes();
  PartitionPort& port = add_replica(applied_ = 10);
  get();
  route().leader = self().value;
  router_->execute(cluster::request_of("PutItem", cluster::put("a", "1")), {}, [](const AnyAnswer&) {});
  std::vector<ReplicaInput> inputs;
  mailbox_->take(inputs);
  ASSERT_EQ(inputs.size(), 1U);
  port.publish_applied(11, {});
  router_->publish(without_replica);
  route().leader = 2;
  std::get<WriteCall>(inputs[0]).done(api::Answer(api::ItemAnswer{}));
  EXPECT_EQ(get(), (Asked{{2, 11}}));
}

TEST_F(DefaultReadTest, AReadThatTheLeaderRefusesIsRepeatedWithoutTheFloor) {
  applied_ = 10;
  get();
  answer_ = [](size_t turn) { return turn == 2 ? AnyAnswer(api::not_leading("Behind")) : api::Answer(api::ItemAnswer{}); };
  EXPECT_EQ(get(), (Asked{{2, 10}, {2, 0}}));
}

TEST_F(DefaultReadTest, ATransactionThatAnotherNodeHasCommittedMakesTheFloorsUnknown) {
  router_->publish(routes_of(7, AttributeType::kS, 64));
  applied_ = 10;
  get("b");
  ASSERT_EQ(get("b"), (Asked{{2, 10}}));
  const auto serve_item = std::exchange(answer_, [](size_t) -> AnyAnswer {
    api::BatchAnswer decided;
    decided.note = cluster::encode_step_note({.state = cluster::StepState::kDecided});
    return api::Answer(std::move(decided));
  });
  const std::string actions = R"([{"Put":)" + cluster::put("a", "1") + R"(},{"Put":)" + cluster::put("b", "1") + "}]";
  ASSERT_TRUE(execute("TransactWriteItems", R"({"TransactItems":)" + actions + "}").ok());
  answer_ = serve_item;
  EXPECT_EQ(get("b"), (Asked{{2, 0}}));
  EXPECT_EQ(get("b"), (Asked{{2, 10}}));
}

TEST_F(DefaultReadTest, AWriteToAStronglyConsistentTableMakesTheFloorUnknown) {
  model::Table table = cluster::test_table();
  table.replication.emplace().consistency = model::Consistency::kStrong;
  router_->publish(routes_of(7, AttributeType::kS, 1, table));
  applied_ = 10;
  get();
  ASSERT_EQ(get(), (Asked{{2, 10}}));
  ASSERT_TRUE(execute("PutItem", cluster::put("a", "1")).ok());
  EXPECT_EQ(get(), (Asked{{2, 0}}));
}

TEST_F(DefaultReadTest, ALeadersStatusLastsForOneTerm) {
  PartitionPort& port = add_replica(10);
  const auto change_role = [&port](raft::Role role, raft::Term term) {
    raft::SoftState soft;
    soft.role = role;
    soft.term = term;
    return port.publish_role(soft);
  };
  EXPECT_EQ(port.leader_status(), nullptr);
  EXPECT_TRUE(change_role(raft::Role::kLeader, 2));
  port.publish_serving(true, false);
  EXPECT_FALSE(change_role(raft::Role::kLeader, 2));
  const auto first_term = port.leader_status();
  ASSERT_NE(first_term, nullptr);
  EXPECT_FALSE(change_role(raft::Role::kFollower, 3));
  EXPECT_EQ(port.leader_status(), nullptr);
  EXPECT_NE(first_term->serving_since_ms, 0) << "a reader keeps its snapshot";
  EXPECT_TRUE(change_role(raft::Role::kLeader, 4));
  EXPECT_EQ(*port.leader_status(), LeaderStatus{});
}

TEST(ReadFloor, AReadThatBeganBeforeTheFloorWasForgottenDoesNotConfirmIt) {
  ReadFloor floor;
  const uint64_t before = floor.epoch();
  floor.forget();
  floor.raise(10);
  floor.confirm(before);
  EXPECT_EQ(floor.get(), ReadFloor::kUnknown);
  floor.confirm(floor.epoch());
  floor.confirm(before);
  EXPECT_EQ(floor.get(), 10U);
}

}  // namespace
}  // namespace stator::actors::router_testing
