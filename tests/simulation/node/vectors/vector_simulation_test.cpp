// Goal: vector searches agree with an exact model while machines, disks, networks and clocks fail, and while their indexes split,
// are deleted and are built again (docs/internals/simulation.md). STATOR_SIM_RUNS and STATOR_SEED choose the runs.
#include <gtest/gtest.h>

#include <array>
#include <iostream>
#include <thread>
#include <vector>

#include "tests/simulation/node/run.h"
#include "tests/simulation/node/vectors/searches.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

// Consecutive seeds take these in turn.
struct VectorSetup {
  size_t fixed_points;
  storage::VectorOptions cache;
};
constexpr std::array kVectorSetups{
    VectorSetup{40, {}},
    VectorSetup{1500, {.graph_min = 8}},         // with fewer points, searches would prefer not to use the graphs
    VectorSetup{40, {.memory_bytes = 200'000}},  // enough for one partition
    VectorSetup{40, {.memory_bytes = 0}},
};

class VectorRun final : public Run {
 public:
  using Run::Run;

  // Throws simulation::Violation.
  Report run_searches() {
    open();
    members_max_ = 5;
    cluster_.begin(3 + draw(2), draw_options());
    const auto workload = vector_searches(setup().fixed_points, setup().fixed_points >= setup().cache.graph_min);
    Client checking(cluster_, report_.clients, 1);
    workload->prepare(checking);
    for (uint64_t round = 0, clients = 1; round < 3; ++round) {
      bool busy = true;
      std::vector<std::thread> threads;
      for (size_t i = 0; i < workload->clients(); ++i)
        threads.emplace_back([&, number = ++clients] { work(*workload, number, busy); });
      threads.emplace_back([&] { split_indexes(busy); });
      suffer(0);
      busy = false;
      for (std::thread& thread : threads) thread.join();
      check();
      workload->verify(checking, cluster_);
    }
    report_.workloads = workload->summary();
    return close();
  }

 private:
  const VectorSetup& setup() const { return kVectorSetups[seed_ % kVectorSetups.size()]; }

  HostOptions draw_options() const {
    HostOptions options;
    options.tick = std::chrono::milliseconds(50);
    options.partitions_per_table = chance(250) ? 2 : 1;
    options.configure = [cache = setup().cache](Host&, actors::NodeOptions& node) {
      node.vectors = cache;
      node.search_threads = 2;
    };
    return options;
  }

  void split_indexes(const bool& busy) {
    constexpr std::array kSplittable{"Points", "Points/whole", "Points/grouped"};
    while (true) {
      rest(draw_between(5 * kSecond, 40 * kSecond), 1, busy);
      if (!busy) return;
      const auto partitions = static_cast<uint32_t>(2 + draw(3));
      cluster_.split(kSplittable[draw(kSplittable.size())], partitions, 10 * kSecond);
    }
  }
};

TEST(VectorSimulation, AgreesWithAnExactModel) {
  const auto [first, runs] = simulation::Seeds::of_environment(kVectorSetups.size());
  simulation::ReplayCommand replay("simulation_node", "VectorSimulation.AgreesWithAnExactModel");
  for (uint64_t seed = first; seed < first + runs; ++seed) {
    const char* command = replay.set(seed);
    try {
      Report report = VectorRun(seed).run_searches();
      std::cout << "seed " << seed << ": " << report.faults << " faults, " << report.probes["partition split"]
                << " replicas split; " << report.workloads << std::endl;
    } catch (const simulation::Violation& violation) {
      FAIL() << "seed " << seed << ": " << violation.what() << "\n" << command;
    }
  }
}

}  // namespace
}  // namespace stator::simulated
