// Goal: replication costs no needless message or wake-up, within a group and across groups. The tests carry the messages of real
// replicas, and their thread stands in for the workers.
#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "actors/partition/partition_actor.h"
#include "actors/replica/replica_opener.h"
#include "actors/replica/turn_pass.h"
#include "actors/runtime/actor_system.h"
#include "actors/runtime/inbox.h"
#include "storage/files/env_memory.h"
#include "tests/eventually.h"
#include "tests/unit/actors/test_owner.h"
#include "tests/unit/cluster/cluster_testing.h"

namespace stator::actors {
namespace {

// What the replicas of one node share.
class CountedStore {
 public:
  // Opens replica `number` of a group of two.
  void open(model::PartitionId id, size_t number, MessageSender& sender, const std::shared_ptr<ReplicaMailbox>& mailbox,
            const TestOwner::Handler& events) {
    cluster::Partition partition;
    partition.id = id;
    partition.table = cluster::test_table().id;
    partition.replicas = {{model::ReplicaId(1000), model::NodeId(1)}, {model::ReplicaId(1001), model::NodeId(2)}};
    partition.first_leader = partition.replicas.front().id;
    const ReplicaServices services{*store_, committer_, applier_, readers_, &sender};
    auto opened = open_partition(services, partition, partition.replicas[number], nullptr);
    spawn_partition_actor(workers_, std::make_unique<ReplicaDriver>(services, opened->state, mailbox, std::move(opened->replica),
                                                                    std::make_unique<TestOwner>(events)));
    mailboxes_.push_back(mailbox);
  }
  void stop() {
    readers_.stop();
    committer_.stop();
    applier_.stop();
    for (const auto& mailbox : mailboxes_) mailbox->close();
    while (run_workers() != 0) {
    }
    await_actors(*system_);
  }
  // Runs the passes that the workers were asked for, and returns their number.
  size_t run_workers() {
    std::vector<std::function<void()>> passes;
    passes_.take(passes);
    for (const auto& pass : passes) pass();
    return passes.size();
  }
  TurnQueue& workers() { return *workers_; }
  static void run_here(const std::vector<std::shared_ptr<ReplicaMailbox>>& mailboxes) {
    TurnPass pass;
    for (const auto& mailbox : mailboxes) TurnPass::wake(*mailbox, {.here = true});
  }

  // Returns once the committer has synced all that was submitted. It then stands still until the result is destroyed.
  std::promise<void> hold_committer() {
    std::promise<void> release;
    const auto synced = std::make_shared<std::promise<void>>();
    storage::Submission marker;
    marker.update.replica = {model::PartitionId(99), model::ReplicaId(++markers_)};
    marker.update.remove_with_minimum = model::ReplicaId(markers_ + 1);
    marker.committed = [synced, released = release.get_future().share()](const storage::Result<void>& /*outcome*/) {
      synced->set_value();
      released.wait();
    };
    EXPECT_TRUE(committer_.try_submit(marker));
    synced->get_future().wait();
    return release;
  }
  // Replicas are woken after all callbacks of their sync, so this waits for a second one.
  void await_syncs() {
    hold_committer();
    hold_committer();
  }

 private:
  const std::unique_ptr<storage::FileSystem> files_ = storage::memory_file_system();
  const std::unique_ptr<storage::Store> store_ = std::move(*storage::Store::open(*files_, "/data"));
  storage::Committer committer_{store_->log(), {}, storage::no_observer(), TurnPass::around};
  storage::Applier applier_{store_->items()};
  storage::ReaderPool readers_{1};
  const std::shared_ptr<caf::actor_system> system_ = start_actor_system(1);  // for long turns and exits
  Inbox<std::function<void()>> passes_;
  const std::shared_ptr<TurnQueue> workers_ = std::make_shared<TurnQueue>(*system_, [this](std::function<void()> pass) {
    passes_.push(pass);
    return true;
  });
  std::vector<std::shared_ptr<ReplicaMailbox>> mailboxes_;
  uint64_t markers_ = 0;
};

// One replica of a group of two. Nothing is delivered, and no short turn is taken, unless the test asks.
class CountedReplica final : public MessageSender {
 public:
  explicit CountedReplica(size_t number) {
    const auto events = [this](const cluster::Replica& replica, const ReplicaEvent& told) {
      if (std::holds_alternative<event::ServingChanged>(told)) serving = replica.serving();
    };
    store_.open(model::PartitionId(5), number, *this, mailbox_, events);
    push(Configure{cluster::test_table()});
  }
  ~CountedReplica() override { store_.stop(); }

  void send(model::PartitionId /*partition*/, uint32_t /*range_epoch*/, std::vector<raft::Message> messages) override {
    for (raft::Message& message : messages) {
      const bool is_append = std::holds_alternative<raft::Append>(message.body);
      const bool is_acknowledgement = std::holds_alternative<raft::AppendResponse>(message.body);
      if (std::holds_alternative<raft::CommitNotice>(message.body)) ++notices;
      sent_.push(message);
      if (is_append) ++appends;
      if (is_acknowledgement) ++acknowledgements;
    }
  }

  void push(ReplicaInput input) { (void)mailbox_->push_quietly(std::move(input)); }
  void put(const std::string& key) {
    WriteCall call;
    call.action = cluster::item_action(cluster::request_of("PutItem", cluster::put(key, "value")), cluster::key_of(key));
    call.done = [this](const api::Result<api::Answer>& result) { written += result.ok() ? 1 : 0; };
    push(std::move(call));
  }
  void deliver_to(CountedReplica& peer) {
    std::vector<raft::Message> messages;
    sent_.take(messages);
    for (raft::Message& message : messages) peer.push(Step{std::move(message)});
  }
  void run_in_place() { CountedStore::run_here({mailbox_}); }
  size_t run_asked_workers() { return store_.run_workers(); }
  void run_on_worker() {
    mailbox_->wake();
    run_asked_workers();
  }
  void await_syncs() { store_.await_syncs(); }
  std::promise<void> hold_committer() { return store_.hold_committer(); }
  void reset_counts() { appends = acknowledgements = notices = 0; }

  std::atomic<bool> serving{false};
  std::atomic<int> appends{0};
  std::atomic<int> acknowledgements{0};
  std::atomic<int> notices{0};
  std::atomic<int> written{0};

 private:
  CountedStore store_;
  const std::shared_ptr<ReplicaMailbox> mailbox_ = std::make_shared<ReplicaMailbox>(refuse);
  Inbox<raft::Message> sent_;
};

class TurnCounts : public ::testing::Test {
 protected:
  // Ends with one put that the leader has synced, and whose Append is in the follower's mailbox.
  void SetUp() override {
    leader.push(Campaign{});
    ASSERT_TRUE(exchange_until([this] { return leader.serving.load(); }));
    leader.reset_counts();
    leader.put("first");
    ASSERT_TRUE(tests::eventually([this] {
      leader.run_on_worker();
      return leader.appends == 1;
    }));
    leader.await_syncs();
    leader.run_asked_workers();
    follower.await_syncs();
    follower.run_asked_workers();
    leader.deliver_to(follower);
    leader.reset_counts();
    follower.reset_counts();
  }

  bool exchange_until(const std::function<bool()>& done) {
    return tests::eventually([&] {
      for (const auto& [from, to] : {std::pair(&leader, &follower), std::pair(&follower, &leader)}) {
        from->run_on_worker();
        from->await_syncs();
        from->run_on_worker();
        from->deliver_to(*to);
      }
      return done();
    });
  }

  // Returns how many passes the workers get once the leader has synced an entry with so many puts.
  size_t passes_after_sync_of(int puts) {
    follower.run_in_place();
    follower.await_syncs();
    follower.deliver_to(leader);
    for (int i = 0; i < puts; ++i) leader.put("key" + std::to_string(i));
    {
      const std::promise<void> held = leader.hold_committer();  // or the sync could end within the pass
      leader.run_in_place();
    }
    leader.await_syncs();
    return leader.run_asked_workers();
  }

  CountedReplica leader{0};
  CountedReplica follower{1};
};

TEST_F(TurnCounts, AnExceptionInAResponseSparesTheOtherWrites) {
  WriteCall call;
  call.action = cluster::item_action(cluster::request_of("PutItem", cluster::put("a", "value")), cluster::key_of("a"));
  call.ticket.trace = std::make_shared<os::RequestTrace>(os::WorkClock::now());
  call.done = [](const api::Result<api::Answer>& /*result*/) { throw std::runtime_error("in a response"); };
  leader.push(std::move(call));
  leader.put("b");
  EXPECT_TRUE(exchange_until([this] { return leader.written == 2; }));
}

// The gateway catches the exceptions of the thread that runs turns in place.
TEST_F(TurnCounts, AnExceptionInATurnEndsTheProcessThoughItsThreadWouldCatchIt) {
  testing::GTEST_FLAG(death_test_style) = "threadsafe";
  const auto run_catching = [this](void (CountedReplica::*run)()) {
    try {
      follower.push(actors::Run{[] { throw std::runtime_error("in a turn"); }});
      (follower.*run)();
      follower.run_on_worker();  // if the turn counted as long
    } catch (const std::runtime_error&) {
      return;
    }
  };
  EXPECT_DEATH(run_catching(&CountedReplica::run_in_place), "what..: +in a turn");
  EXPECT_DEATH(run_catching(&CountedReplica::run_on_worker), "what..: +in a turn");
}

TEST_F(TurnCounts, AFollowerAcknowledgesWithoutAThirdThread) {
  follower.run_in_place();
  follower.await_syncs();
  EXPECT_EQ(follower.acknowledgements, 1);
  EXPECT_EQ(follower.run_asked_workers(), 0U);
}

TEST_F(TurnCounts, TheCommitterTakesALeadersTurnAfterASmallEntry) { EXPECT_EQ(passes_after_sync_of(1), 0U); }

TEST_F(TurnCounts, TheCommitterTakesNoTurnOfALeaderAfterALargeEntry) { EXPECT_EQ(passes_after_sync_of(20), 1U); }

TEST_F(TurnCounts, AFollowerRefusesAWrite) {
  std::string result;
  WriteCall call;
  call.action = cluster::item_action(cluster::request_of("PutItem", cluster::put("a", "value")), cluster::key_of("a"));
  call.done = [&](const api::Result<api::Answer>& refused) { result = refused.error().message; };
  follower.push(std::move(call));
  follower.run_in_place();
  EXPECT_EQ(result, "The partition is not served by this node");
}

TEST_F(TurnCounts, WritesThatArriveWithAnAcknowledgementCostOneMessage) {
  follower.run_in_place();
  follower.await_syncs();
  follower.deliver_to(leader);
  for (const char* key : {"a", "b", "c"}) leader.put(key);
  leader.run_in_place();
  EXPECT_EQ(leader.notices, 0);
  ASSERT_TRUE(exchange_until([this] { return leader.written == 4; }));
  EXPECT_EQ(leader.appends, 1);
}

// Replicas of two groups on one node. A pass always has room for two turns, however slow the machine is.
class Passes : public ::testing::Test, public MessageSender {
 public:
  void send(model::PartitionId /*partition*/, uint32_t /*range_epoch*/, std::vector<raft::Message> messages) override {
    unsent += messages.size();
  }
  void flush() override { frames.push_back(std::exchange(unsent, 0)); }

 protected:
  void SetUp() override {
    for (size_t i = 0; i < 2; ++i) {
      mailboxes.push_back(std::make_shared<ReplicaMailbox>(refuse));
      store.open(model::PartitionId(5 + i), 0, *this, mailboxes[i], {});
      ASSERT_EQ(store.run_workers(), 1U);
    }
  }
  void TearDown() override { store.stop(); }
  // A vote is synced before it is sent. Both share a sync.
  void ask_for_votes() {
    {
      const std::promise<void> held = store.hold_committer();
      for (const auto& mailbox : mailboxes)
        (void)mailbox->push_quietly(Step{{model::ReplicaId(1001), model::ReplicaId(1000), 50, raft::VoteRequest{100, 49, true}}});
      CountedStore::run_here(mailboxes);
      EXPECT_TRUE(frames.empty());
    }
    store.await_syncs();
  }

  CountedStore store;
  std::vector<std::shared_ptr<ReplicaMailbox>> mailboxes;
  size_t unsent = 0;
  std::vector<size_t> frames;  // the number of messages in each
};

TEST_F(Passes, ReplicasShareAWakeUpAndAFrame) {
  for (const auto& mailbox : mailboxes) mailbox->push(Campaign{});
  EXPECT_EQ(store.run_workers(), 1U);
  EXPECT_EQ(frames, std::vector<size_t>{2});
}

TEST_F(Passes, TheResponsesAfterOneSyncShareAFrame) {
  ask_for_votes();
  EXPECT_EQ(frames, std::vector<size_t>{2});
  EXPECT_EQ(store.run_workers(), 0U);
}

TEST_F(Passes, APassGoesOnAfterAnActorThatEnds) {
  for (const auto& mailbox : mailboxes) mailbox->push(Campaign{});
  mailboxes[0]->close();
  store.run_workers();
  EXPECT_EQ(frames, std::vector<size_t>{1});
}

TEST_F(Passes, NoReplicaWaitsForALongTurn) {
  std::promise<void> release;
  WriteCall large;
  large.in_large_batch = true;
  large.done = [released = release.get_future()](const api::Result<api::Answer>& /*refused*/) { released.wait(); };
  mailboxes[0]->push(std::move(large));
  mailboxes[1]->push(Campaign{});
  store.run_workers();
  EXPECT_EQ(frames, std::vector<size_t>{1});
  release.set_value();
}

TEST_F(Passes, TheWorkersTakeAnActorWhoseThreadDoesNotCome) {
  const auto stuck = store.workers().add_thread([](const std::function<void()>& /*pass*/) { return true; });
  TurnPass::around([&] {
    (void)mailboxes[0]->push_quietly(Campaign{});
    TurnPass::wake(*mailboxes[0], {.queue = stuck});
  });
  store.workers().take_overdue();
  EXPECT_EQ(store.run_workers(), 0U);
  store.workers().take_overdue();
  store.run_workers();
  EXPECT_EQ(frames, std::vector<size_t>{1});
}

TEST_F(Passes, TheWorkersTakeWhatExceedsAPass) {
  std::atomic<size_t> turns = 0;
  for (size_t i = mailboxes.size(); i <= kPassTurnsMax; ++i)
    store.open(model::PartitionId(5 + i), 0, *this, mailboxes.emplace_back(std::make_shared<ReplicaMailbox>(refuse)), {});
  while (store.run_workers() != 0) {
  }
  for (const auto& mailbox : mailboxes) (void)mailbox->push_quietly(actors::Run{[&turns] { ++turns; }});
  CountedStore::run_here(mailboxes);
  EXPECT_LE(turns, kPassTurnsMax);
  while (store.run_workers() != 0) {
  }
  EXPECT_EQ(turns, mailboxes.size());
}

}  // namespace
}  // namespace stator::actors
