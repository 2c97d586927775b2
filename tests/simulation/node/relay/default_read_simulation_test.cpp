// Goal: a default read sees the writes that its node has acknowledged, also in the short moments after a restart or a pause in
// which the node's replica does not know that it is behind. Random faults seldom meet those.
#include <gtest/gtest.h>

#include "tests/simulation/node/relay/relay_run.h"
#include "tests/simulation/node/seed_loop.h"

namespace stator::simulated {
namespace {

class DefaultReadRun final : public RelayRun {
 public:
  explicit DefaultReadRun(uint64_t seed) : RelayRun(seed) { begin(3, 1); }

  // The follower's slow disk loses the last writes, and then delays their repair.
  void restart_a_follower() {
    Host& follower = host((leader().number % 3) + 1);
    write_and_read(follower);
    follower.stop(false);  // this syncs the items, so the next starts find some
    cluster_.start(follower);
    for (int round = 0; round < 5; ++round) {
      await_rest();
      follower.disk.set_sync_max(300 * kMillisecond);
      for (int i = 0; i < 5; ++i) write_and_read(follower);
      follower.kill(true, storage::CrashKind::kDropAll);
      cluster_.start(follower);
      require(eventually([&] { return read(follower); }, 30 * kSecond), "the restarted node serves no read");
      follower.disk.set_sync_max(kUsualSyncMax);
    }
  }

  // The node learns of the new leader from a report, and its resting replica only from Raft's next message. The rounds try the
  // moments in between.
  void resume_a_leader() {
    for (Nanos delay = 0; delay < 50 * kMillisecond; delay += 10 * kMillisecond) {
      Host& paused = leader();
      write_and_read(paused);
      await_rest();
      paused.machine.stands_until = now() + (4 * kSecond);
      // The gap needs an election that takes place after the others have given up their connections to the node.
      cut_both_ways(host((paused.number % 3) + 1), host(((paused.number + 1) % 3) + 1));
      sleep(1'700 * kMillisecond);
      Network::get().heal();
      sleep(paused.machine.stands_until + delay - now());
      write_and_read(paused);
      await_rest();
    }
  }

  // Each node in turn, so the leader too, and while the group rests.
  void isolate_each_node() {
    for (const auto& alone : cluster_.hosts()) {
      write_and_read(*alone);
      await_rest();
      cluster_.deafen(*alone);
      cluster_.silence(*alone);
      sleep(5 * kSecond);
      require(!read(*alone), alone->machine.name + " serves a default read without a majority");
      Network::get().heal();
      await_rest();
    }
  }

 private:
  Host& leader() const {
    uint64_t number = 0;
    const auto is_known = [&] { return (number = placements_known_to(host(1)).back().leader) != 0; };
    require(eventually(is_known, 10 * kSecond), "the partition has no leader");
    return host(number);
  }

  void await_rest() {
    require(eventually([&] { return cluster_.whole(); }, 60 * kSecond), "the cluster does not recover");
    sleep(3 * kSecond);
  }

  void write_and_read(Host& entry) {
    serve(entry, increment_of("a"));
    ++count_;
    require(read(entry), "a default read fails at " + entry.machine.name);
  }

  // Returns false if the node does not serve the read.
  bool read(Host& entry) const {
    const auto result = entry.ask(read_of("a", false), 6 * kSecond).result;
    if (!result || !result->ok()) return false;
    const auto& item = std::get<api::ItemAnswer>(**result).item;
    const std::string found = item ? text_of(*item, "n") : "missing";
    require(found == std::to_string(count_),
            entry.machine.name + " has acknowledged " + std::to_string(count_) + ", but its default read returns " + found);
    return true;
  }

  uint64_t count_ = 0;
};

TEST(DefaultReadSimulation, ARestartedNodeSeesItsWrites) {
  for_each_seed(simulation::Seeds::of_environment(6), [](uint64_t seed) { DefaultReadRun(seed).restart_a_follower(); });
}

TEST(DefaultReadSimulation, ANodeWithoutAMajorityServesNone) {
  for_each_seed(simulation::Seeds::of_environment(2), [](uint64_t seed) { DefaultReadRun(seed).isolate_each_node(); });
}

TEST(DefaultReadSimulation, AResumedLeaderSeesItsWrites) {
  for_each_seed(simulation::Seeds::of_environment(20), [](uint64_t seed) { DefaultReadRun(seed).resume_a_leader(); });
}

}  // namespace
}  // namespace stator::simulated
