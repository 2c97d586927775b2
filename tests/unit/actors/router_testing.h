// A router whose other nodes are played by the test.
#pragma once

#include <gtest/gtest.h>

#include <caf/all.hpp>
#include <functional>
#include <future>

#include "actors/router/router.h"
#include "actors/runtime/actor_system.h"
#include "storage/files/env_memory.h"
#include "storage/store.h"
#include "tests/unit/cluster/cluster_testing.h"

namespace stator::actors::router_testing {

using AnyAnswer = api::Result<api::Answer>;
using model::AttributeType;
using model::PartitionId;

// The only table has this id, and so has the first of its partitions, which node 2 leads.
inline RoutesPtr routes_of(uint64_t id, AttributeType key, uint32_t partitions = 1, model::Table table = cluster::test_table()) {
  cluster::ClusterState state;
  table.id = model::TableId(id);
  table.key.partition_key.type = key;
  table.attribute_definitions = {table.key.partition_key};
  state.tables.put(table);
  PartitionRoutes routes;
  for (uint32_t i = 0; i < partitions; ++i) {
    cluster::Partition partition;
    partition.id = PartitionId(id + i);
    partition.table = table.id;
    partition.range = model::segment_range(i, partitions);
    state.partitions.put(partition);
    auto route = std::make_shared<PartitionRoute>();
    route->leader = 2;
    routes.insert_or_assign(partition.id, std::move(route));
  }
  return std::make_shared<const Routes>(Routes{cluster::PartitionMap(state), {}, std::move(routes)});
}

class RouterTest : public testing::Test, public Peers {
 public:
  model::NodeId self() const override { return model::NodeId(1); }
  bool connected(model::NodeId) const override { return true; }
  bool serves_follower_reads(model::NodeId node) override { return node != impaired_; }
  void forward(model::NodeId node, const PartitionCall& call, Forwarded done) override {
    asked_nodes_.emplace_back(node.value, call.applied_min);
    asked_.push_back(call.partition);
    asked_for_step_ = call.is_step();
    if (holds_ || node == stalled_) return held_.push_back(std::move(done));
    done(cluster::ForwardAnswer{answer_(asked_.size()), applied_, asked_.size() == lost_turn_});
  }
  void change_tables(const PartitionCall&, net::Done done) override { done(api::internal_error("No test changes tables")); }
  void refresh(std::chrono::steady_clock::time_point, size_t, MetadataBarrier::Then then) override {
    ++refreshes_;
    if (current_) router_->publish(current_);
    then(freshness_);
  }

 protected:
  void SetUp() override {
    auto store = storage::Store::open(*files_, "/data");
    ASSERT_TRUE(store.ok()) << store.error().text();
    store_ = std::move(*store);
    system_ = start_actor_system(1);
    router_ = std::make_unique<Router>(store_->items(), disk_, throttle_, this, metrics_, StreamServices{.readers = &readers_});
    router_->set_memory(memory_);
    router_->start(workers_ = std::make_shared<TurnQueue>(*system_), 2);
    router_->publish(routes_of(7, AttributeType::kS));
  }
  void TearDown() override {
    if (!router_) return;
    router_->stop();
    system_->await_all_actors_done();
    system_.reset();
    router_.reset();
  }

  // Returns once the routers have run the steps that wait. Their only worker runs its jobs in order.
  void await_routers() {
    struct Marker final : caf::resumable {
      resume_result resume(caf::execution_unit* /*unit*/, size_t /*throughput*/) override { return done; }
      void intrusive_ptr_add_ref_impl() override {}
      void intrusive_ptr_release_impl() override { std::exchange(reached, {}).set_value(); }
      std::promise<void> reached;
    } marker;
    const std::future<void> reached = marker.reached.get_future();
    workers_->exec_later(&marker);
    reached.wait();
  }

  // Its deadline ends it, if nothing else does.
  AnyAnswer execute(std::string_view operation, const std::string& json) {
    auto promise = std::make_shared<std::promise<AnyAnswer>>();
    auto future = promise->get_future();
    net::CallContext context;
    context.deadline = std::chrono::steady_clock::now() + timeout_;
    context.body = body_;
    if (has_client_) context.trace = std::make_shared<os::RequestTrace>(os::WorkClock::now());
    router_->execute(cluster::request_of(operation, json), context,
                     [promise](AnyAnswer result) { promise->set_value(std::move(result)); });
    while (future.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready) router_->tick();
    return future.get();
  }

  std::function<AnyAnswer(size_t turn)> answer_;  // of whoever is asked, from the first turn on
  size_t lost_turn_ = 0;                          // in which the connection breaks
  std::vector<PartitionId> asked_;                // one after the other
  bool asked_for_step_ = false;                   // the last time
  std::shared_ptr<const std::string> body_;       // of the requests
  RoutesPtr current_;                             // what there is by now; null: what this node knows
  Freshness freshness_ = Freshness::kFresh;
  size_t refreshes_ = 0;
  bool has_client_ = false;
  std::vector<std::pair<uint64_t, raft::Index>> asked_nodes_;  // each with the index that a follower needs
  raft::Index applied_ = 0;                                    // in the responses
  model::NodeId impaired_;
  model::NodeId stalled_;  // as holds_, for one node
  std::chrono::milliseconds timeout_{60'000};
  bool holds_ = false;           // whoever is asked does not answer yet
  std::vector<Forwarded> held_;  // what waits for that

  std::unique_ptr<storage::FileSystem> files_ = storage::memory_file_system();
  std::unique_ptr<storage::Store> store_;
  monitoring::Metrics metrics_{"test"};
  DiskGuard disk_{[] { return UINT64_MAX; }, 0};
  Throttle throttle_{model::ThrottlingMode::kOff, [] { return RoutesPtr(); }, metrics_};
  storage::ReaderPool readers_{1};
  std::shared_ptr<caf::actor_system> system_;
  std::shared_ptr<TurnQueue> workers_;
  NodeMemory memory_;
  std::unique_ptr<Router> router_;
};

}  // namespace stator::actors::router_testing
