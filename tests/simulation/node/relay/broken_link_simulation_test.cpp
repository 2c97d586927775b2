// Goal: while one link stays broken, every node serves every request within 3 s of simulated time, leaders settle, and both ends
// name the link. Once it works again, it is used again. STATOR_SIM_RUNS and STATOR_SEED choose the runs.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <iostream>
#include <memory>
#include <thread>

#include "tests/simulation/node/relay/relay_run.h"
#include "tests/simulation/node/seed_loop.h"

namespace stator::simulated {
namespace {

class BrokenLinkRun final : public RelayRun {
 public:
  using RelayRun::RelayRun;

  // Returns the duration of the slowest request.
  Nanos break_each_link(size_t nodes) {
    begin(nodes, static_cast<uint32_t>(nodes));
    for (const Damage damage : {Damage::kLoss, Damage::kOneWay, Damage::kBothWays}) {
      // In this order, a link's probation is over before it breaks again.
      for (uint64_t distance = 1; distance <= (damage == Damage::kBothWays ? nodes / 2 : nodes - 1); ++distance) {
        for (uint64_t from = 1; from <= nodes; ++from)
          break_and_heal(host(from), host((from + distance - 1) % nodes + 1), damage);
      }
    }
    close();
    return slowest_;
  }

  // The workloads create their tables, run and are verified while a link of the metadata's leader is broken.
  void run_workloads(size_t nodes) {
    begin(nodes, 3);
    Host& leader = host(placements_known_to(host(1)).front().leader);
    inflict(leader, host(leader.number % nodes + 1), static_cast<Damage>(draw(3)));
    std::vector<std::unique_ptr<Workload>> workloads;
    for (const auto make : {registers, transfers, indexed, followed, tables}) workloads.push_back(make());
    Client client(cluster_, report_.clients, 1);
    for (const auto& workload : workloads) workload->prepare(client);
    std::vector<std::thread> clients;
    for (const auto& workload : workloads) {
      for (size_t i = 0; i < workload->clients(); ++i)
        clients.emplace_back([this, &workload = *workload, number = clients.size() + 2] { work(workload, number, working_); });
    }
    sleep(15 * kSecond);
    working_ = false;
    for (std::thread& thread : clients) thread.join();
    check();
    for (const auto& workload : workloads) workload->verify(client, cluster_);
    require(report_.clients.unknown == 0 && report_.clients.longest <= kBypassTimeMax, "a request takes too long");
    close();
  }

  void restart_an_end_and_kill_the_relay() {
    begin(5, 5);
    cut_both_ways(host(1), host(2));
    await_relay(host(1), host(2));
    host(2).kill(false);
    require(eventually([&] { return !relay_reported_by(host(1), host(2)); }, 500 * kMillisecond), "a dead peer counts as up");
    cluster_.start(host(2));
    await_relay(host(1), host(2));
    require(eventually([&] { return cluster_.whole(); }, 10 * kSecond), "the restarted node does not catch up");
    await_relay(host(1), host(2)).kill(chance(500));
    under_load([&] { require_settled_leaders(); });
    require(await_relay(host(1), host(2)).runs(), "no other node relays");
    close();
  }

  void pause_nodes() {
    begin(3, 3);
    for (uint64_t pause = 0; pause < 30; ++pause) {
      host(1 + draw(3)).machine.stands_until = now() + draw_between(100 * kMillisecond, kSecond);
      require(!eventually([&] { return reports_broken_link(); }, 1'200 * kMillisecond), "a pause is taken for a broken link");
    }
    close();
  }

 private:
  enum class Damage : uint8_t { kLoss, kOneWay, kBothWays };

  // Returns a description of the fault.
  static std::string inflict(const Host& from, const Host& to, Damage damage) {
    const std::string link = " from " + from.machine.name + " to " + to.machine.name;
    if (damage == Damage::kLoss) {
      const uint64_t percent = 30 + draw(50);
      Network::get().lose_packets(from.machine, to.machine, 10 * percent);
      return std::to_string(percent) + "% loss" + link;
    }
    Network::get().cut(from.machine, to.machine);
    if (damage == Damage::kOneWay) return "a cut" + link;
    Network::get().cut(to.machine, from.machine);
    return "a cut" + link + " and back";
  }

  void break_and_heal(Host& from, Host& to, Damage damage) {
    const std::string fault = inflict(from, to, damage);
    try {
      under_load([&] {
        // By chance, a lossy link may work for a while. Requests keep their bound meanwhile.
        await_relay(from, to, damage == Damage::kLoss ? 10 * kSecond : kBypassTimeMax);
        require_settled_leaders();
        Network::get().heal();
        require(eventually([&] { return !reports_broken_link(); }, 35 * kSecond), "the repaired link is not used");
      });
    } catch (const simulation::Violation& violation) {
      throw simulation::Violation("with " + fault + ": " + violation.what());
    }
  }

  bool reports_broken_link() const {
    return std::ranges::any_of(cluster_.hosts(), [](const auto& one) {
      return monitoring::has_problem(one->node().problems(), monitoring::ProblemKind::kLinkBroken);
    });
  }

  // All nodes soon agree on leaders, which then stay.
  void require_settled_leaders() {
    const Nanos deadline = now() + 10 * kSecond;
    std::vector<Placement> agreed;
    for (Nanos since = now(); now() - since < 4 * kSecond; sleep(200 * kMillisecond)) {
      require(now() < deadline, "the leaders do not settle");
      for (const auto& observer : cluster_.hosts()) {
        if (!observer->runs()) continue;
        const std::vector<Placement> known = placements_known_to(*observer);
        if (known != agreed || std::ranges::count(known, 0U, &Placement::leader) != 0) since = now();
        agreed = known;
      }
    }
  }

  // Each node has a client that never retries.
  void under_load(const std::function<void()>& scenario) {
    const auto guarded = [this](const std::function<void()>& step) {
      try {
        step();
      } catch (const simulation::Violation& violation) {
        violated(violation.what());
      }
    };
    bool goes_on = true;
    std::vector<std::thread> clients;
    for (const auto& one : cluster_.hosts()) {
      clients.emplace_back([&, &entry = *one] {
        for (; goes_on && working_ && entry.runs(); sleep(draw_between(0, 400 * kMillisecond))) guarded([&] { count_at(entry); });
      });
    }
    guarded(scenario);
    goes_on = false;
    for (std::thread& client : clients) client.join();
    check();
  }

  void count_at(Host& entry) {
    const std::string key = entry.machine.name + "-" + std::to_string(draw(50));
    const Nanos begun = now();
    serve(entry, increment_of(key));
    slowest_ = std::max(slowest_, now() - begun);
    require_count(entry, key, ++counts_[key], "after an increment");
  }

  std::map<std::string, uint64_t> counts_;
  Nanos slowest_ = 0;
};

void expect_each_link_bypassed(size_t nodes, uint64_t runs) {
  Nanos slowest = 0;
  for_each_seed(simulation::Seeds::of_environment(runs),
                [&](uint64_t seed) { slowest = std::max(slowest, BrokenLinkRun(seed).break_each_link(nodes)); });
  std::cout << "the slowest write took " << slowest / kMillisecond << " ms\n";
}

TEST(BrokenLinkSimulation, EachLinkOfThreeNodes) { expect_each_link_bypassed(3, 2); }

TEST(BrokenLinkSimulation, EachLinkOfFiveNodes) { expect_each_link_bypassed(5, 1); }

TEST(BrokenLinkSimulation, TablesIndexesTransactionsAndStreamsWork) {
  for_each_seed(simulation::Seeds::of_environment(2),
                [](uint64_t seed) { BrokenLinkRun(seed).run_workloads(3 + 2 * (seed % 2)); });
}

TEST(BrokenLinkSimulation, AnEndRestartsAndTheRelayDies) {
  for_each_seed(simulation::Seeds::of_environment(2),
                [](uint64_t seed) { BrokenLinkRun(seed).restart_an_end_and_kill_the_relay(); });
}

TEST(BrokenLinkSimulation, PausesAreNotBrokenLinks) {
  for_each_seed(simulation::Seeds::of_environment(2), [](uint64_t seed) { BrokenLinkRun(seed).pause_nodes(); });
}

}  // namespace
}  // namespace stator::simulated
