// Goal: with the shipped timeouts, a group elects a leader, keeps it under writes and replaces it, however slow its disks or its
// network are. On healthy machines the replacement stays quick. A unit of time is a millisecond.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include "tests/simulation/replica.h"
#include "tests/simulation/seeds.h"

namespace stator::simulation {
namespace {

constexpr uint64_t kSlowElectionRuns = 20;
constexpr uint64_t kSlowElectionMillisMax = 60'000;

class SlowGroup {
 public:
  // One replica for each entry of `sync_ms`.
  SlowGroup(uint64_t seed, const std::vector<uint32_t>& sync_ms, uint32_t latency_ms) : random_(seed), latency_ms_(latency_ms) {
    Membership members;
    for (uint64_t id = 1; id <= sync_ms.size(); ++id) members.voters.emplace_back(id);
    for (const uint32_t sync : sync_ms) {
      raft::Config config;
      config.self = ReplicaId(replicas_.size() + 1);
      Replica& replica = *replicas_.emplace_back(
          std::make_unique<Replica>(world_, config, Replica::Speed{sync / 5, 1, sync - sync / 5}, members));
      replica.start();
      timeline_.after(random_.between(1, 10), [this, &replica] { tick(replica); });
    }
  }

  // Returns the time until a leader has committed an entry of its term.
  uint64_t elect() {
    const uint64_t begin = timeline_.now();
    while (leader() == nullptr && timeline_.now() - begin < kSlowElectionMillisMax) run_for(10);
    return timeline_.now() - begin;
  }

  bool keeps_leader_under_writes() {
    Replica* first = leader();
    for (int i = 0; i < 50 && leader() == first; ++i) {
      first->input([](raft::Node& node) { EXPECT_TRUE(node.propose("write").ok()); });
      run_for(random_.between(10, 600));
    }
    return leader() == first;
  }

  void crash_leader() {
    Replica& victim = *leader();
    victim.crash();
    run_for(latency_ms_ + 1);
    for (const auto& other : replicas_) other->input([&](raft::Node& node) { node.peer_connection_lost(victim.id()); });
  }

 private:
  Replica* leader() {
    for (const auto& replica : replicas_) {
      if (replica->alive() && replica->node().status().own_term_committed) return replica.get();
    }
    return nullptr;
  }
  void run_for(uint64_t millis) {
    for (const uint64_t end = timeline_.now() + millis; timeline_.step(end);) {
    }
  }
  void tick(Replica& replica) {
    replica.input([](raft::Node& node) { node.tick(); });
    replica.drain();
    timeline_.after(10, [this, &replica] { tick(replica); });
  }
  void deliver(const Message& message) {
    timeline_.after(latency_ms_,
                    [this, message] { replicas_[message.to.value - 1]->input([&](raft::Node& node) { node.step(message); }); });
  }
  std::map<ReplicaId, const Disk*> disks() const {
    std::map<ReplicaId, const Disk*> all;
    for (const auto& replica : replicas_) all[replica->id()] = &replica->disk();
    return all;
  }

  raft::Random random_;
  const uint32_t latency_ms_;
  Timeline timeline_;
  Checker checker_;
  Probes probes_;
  World world_{timeline_,
               random_,
               checker_,
               probes_,
               [this](const Message& message) { deliver(message); },
               [this] { return disks(); },
               [](ReplicaId) {}};
  std::vector<std::unique_ptr<Replica>> replicas_;
};

void check_elections(const std::vector<uint32_t>& sync_ms, uint32_t latency_ms, uint64_t median_failover_ms) {
  const Seeds seeds = Seeds::of_environment(kSlowElectionRuns);
  SCOPED_TRACE("syncs of " + testing::PrintToString(sync_ms) + " ms, latency " + std::to_string(latency_ms));
  std::vector<uint64_t> failovers;
  for (uint64_t seed = seeds.first; seed <= seeds.last(); ++seed) {
    SCOPED_TRACE("STATOR_SEED=" + std::to_string(seed));
    SlowGroup group(seed, sync_ms, latency_ms);
    ASSERT_LT(group.elect(), kSlowElectionMillisMax);
    ASSERT_TRUE(group.keeps_leader_under_writes());
    group.crash_leader();
    ASSERT_LT(failovers.emplace_back(group.elect()), kSlowElectionMillisMax);
  }
  if (seeds.count < kSlowElectionRuns) return;
  std::ranges::sort(failovers);
  EXPECT_LE(failovers[failovers.size() / 2], median_failover_ms);
}

TEST(SlowElections, AllDisksAreSlow) {
  for (const uint32_t sync_ms : {250, 400, 1'000}) {
    for (const size_t voters : {3, 5}) check_elections(std::vector(voters, sync_ms), 1, uint64_t{8} * sync_ms);
  }
}

TEST(SlowElections, OnlyTheDisksOfOtherVotersAreSlow) {
  check_elections({2, 1'000, 1'000}, 1, 15'000);
  check_elections({2, 2, 1'000}, 1, 15'000);
}

TEST(SlowElections, TheNetworkIsSlow) {
  check_elections({2, 2, 2}, 400, 20'000);
  check_elections({300, 300, 300}, 200, 20'000);
}

TEST(SlowElections, HealthyMachinesDoNotWait) { check_elections({2, 2, 2}, 1, 100); }

}  // namespace
}  // namespace stator::simulation
