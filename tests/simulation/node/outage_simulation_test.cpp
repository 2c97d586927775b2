// Goal: a partition takes writes again soon after its leader fails, with the shipped tick and timeouts. The bounds are in
// simulated time, so they do not depend on the machine. STATOR_SIM_RUNS and STATOR_SEED choose the runs.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <functional>
#include <iostream>
#include <string>

#include "actors/runtime/ticker.h"
#include "tests/simulation/node/run.h"
#include "tests/simulation/node/seed_loop.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

constexpr uint64_t kOutageRunsDefault = 10;

// The operating system closes the connections of a killed process, so its peers do not wait for an election timeout.
constexpr Nanos kOutageAfterKillMax = 300 * kMillisecond;
// This leaves time for a split vote, but not for LinkLimits::silence_max.
constexpr Nanos kOutageAfterSilenceMax = 1'400 * kMillisecond;
// A leader that cannot receive keeps sending heartbeats, until it notices that itself.
constexpr Nanos kOutageAfterDeafnessMax = 2 * kSecond;
constexpr Nanos kOutageObserved = 4 * kSecond;

struct OutageLoad {
  const char* name;
  bool idle;             // the group rests when its leader fails, so it sends no heartbeats
  bool awaits_election;  // no request wakes the group before it has a new leader
};
constexpr std::array kOutageLoads{
    OutageLoad{"a busy partition", false, false},
    OutageLoad{"an idle partition", true, false},
    OutageLoad{"a partition that stays idle", true, true},
};

using LeaderFault = std::function<void(Cluster&, Host& leader)>;

class OutageRun final : public Run {
 public:
  using Run::Run;

  // Returns the longest time after the fault in which a client of another node had no write acknowledged.
  Nanos measure(const LeaderFault& fault, const OutageLoad& load) {
    create_partition();
    Host* const leader = leader_known_to(*cluster_.any());
    if (leader == nullptr) throw simulation::Violation("the partition has no leader before the fault");
    Host& survivor = *cluster_.hosts()[(leader->number + draw(2)) % 3];
    write_until(survivor, now(), now() + 200 * kMillisecond);
    if (load.idle) sleep(draw_between(5 * kSecond, 6 * kSecond));

    const Nanos failed_at = now();
    fault(cluster_, *leader);
    const auto elected = [&] {
      const Host* successor = leader_known_to(survivor);
      return successor != nullptr && successor != leader;
    };
    if (load.awaits_election) eventually(elected, kOutageObserved);
    const Nanos outage = write_until(survivor, failed_at, failed_at + kOutageObserved);
    if (!elected()) throw simulation::Violation(std::string(load.name) + " has no new leader");
    return outage;
  }

  // Nothing is written, so the group rests. Its leader is far away, and sometimes stands still for a moment.
  void disturb_a_resting_group() {
    create_partition();
    Host* const leader = leader_known_to(*cluster_.any());
    Network::get().set_weather({.delay_min = 50 * kMillisecond, .delay_max = 60 * kMillisecond});
    for (int step = 0; step < 1'000; ++step) {
      if (step % 50 == 0) leader->machine.stands_until = now() + 100 * kMillisecond;
      sleep(20 * kMillisecond);
      if (leader_known_to(*cluster_.hosts()[leader->number % 3]) != leader)
        throw simulation::Violation("the leader was replaced");
    }
  }

 private:
  void create_partition() {
    open();
    HostOptions options;
    options.tick = actors::kTick;
    cluster_.begin(3, options);
    Client client(cluster_, report_.clients, 1);
    const Client::Outcome created = client.call("CreateTable", R"({"TableName":"Outage","BillingMode":"PAY_PER_REQUEST",
        "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]})");
    if (!created.ok()) throw simulation::Violation("the table cannot be created");
    sleep(draw_between(10 * kSecond, 11 * kSecond));  // until the leaderships are balanced
  }

  Host* leader_known_to(Host& observer) const {
    const std::string status = observer.node().status_json();
    for (const auto& host : cluster_.hosts()) {
      if (status.find(R"("leader":)" + std::to_string(host->number) + R"(,"replicas":)") != std::string::npos) return host.get();
    }
    return nullptr;
  }

  // Returns the longest time without an acknowledgement, counted from `since`.
  Nanos write_until(Host& host, Nanos since, Nanos until) {
    Nanos longest = 0;
    while (now() < until) {
      sleep(20 * kMillisecond);
      Request request{"PutItem", R"({"TableName":"Outage","Item":{"k":{"S":"a"}}})"};
      const std::array id{draw(UINT64_MAX), draw(UINT64_MAX)};
      std::memcpy(request.id.data(), id.data(), request.id.size());
      const Host::Attempt attempt = host.ask(request, kOutageObserved);
      longest = std::max(longest, now() - since);
      if (attempt.result && attempt.result->ok()) since = now();
    }
    return std::max(longest, now() - since);
  }
};

// `usual` is the bound without a split vote, which about one election in a hundred has.
void expect_outage_at_most(Nanos bound, const LeaderFault& fault, Nanos usual = kNever) {
  for (const OutageLoad& load : kOutageLoads) {
    const auto describe = [&load](Nanos outage) {
      return std::string(load.name) + " took no write for " + std::to_string(outage / kMillisecond) + " ms";
    };
    Nanos longest = 0;
    const auto seeds = simulation::Seeds::of_environment(kOutageRunsDefault);
    uint64_t unusual = 0;
    for_each_seed(seeds, [&](uint64_t seed) {
      const Nanos outage = OutageRun(seed).measure(fault, load);
      longest = std::max(longest, outage);
      if (outage > usual) ++unusual;
      if (outage > bound || unusual > 1 + seeds.count / 25) throw simulation::Violation(describe(outage));
    });
    if (::testing::Test::HasFailure()) return;
    std::cout << "at worst, " << describe(longest) << '\n';
  }
}

TEST(OutageSimulation, TheLeaderIsKilled) {
  expect_outage_at_most(kOutageAfterSilenceMax, [](Cluster&, Host& leader) { leader.kill(false); }, kOutageAfterKillMax);
}

TEST(OutageSimulation, TheLeaderIsPaused) {
  expect_outage_at_most(kOutageAfterSilenceMax,
                        [](Cluster&, Host& leader) { leader.machine.stands_until = now() + 2 * kOutageObserved; });
}

TEST(OutageSimulation, TheLeaderIsCutOff) {
  expect_outage_at_most(kOutageAfterSilenceMax, [](Cluster& cluster, Host& leader) {
    cluster.deafen(leader);
    cluster.silence(leader);
  });
}

TEST(OutageSimulation, TheLeaderCannotReceive) {
  expect_outage_at_most(kOutageAfterDeafnessMax, [](Cluster& cluster, Host& leader) { cluster.deafen(leader); });
}

TEST(OutageSimulation, TheLeaderCannotSend) {
  expect_outage_at_most(kOutageAfterSilenceMax, [](Cluster& cluster, Host& leader) { cluster.silence(leader); });
}

TEST(OutageSimulation, ADistantLeaderOfARestingGroupStays) {
  for_each_seed(simulation::Seeds::of_environment(2), [](uint64_t seed) { OutageRun(seed).disturb_a_resting_group(); });
}

}  // namespace
}  // namespace stator::simulated
