// Goal: a strongly consistent table is linearizable through cuts, clock jumps, failovers, replaced voters, splits and its
// dissolving; a retried write takes effect once and a conflicting one never; and any two regions go on without the third
// (docs/internals/strong_tables.md).
//
//   STATOR_SIM_RUNS=n   so many runs (default 6)
//   STATOR_SEED=s       begin with this seed; with STATOR_SIM_RUNS unset, run it alone
//   STATOR_SIM_LOG=1    print what the nodes log
#include <gtest/gtest.h>

#include <cstdio>

#include "tests/simulation/node/strong/strong_run.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

constexpr uint64_t kStrongRunsDefault = 6;
constexpr uint64_t kStrongRunsForAllPaths = 30;

TEST(StrongSimulation, IsLinearizable) {
  const auto [first, runs] = simulation::Seeds::of_environment(kStrongRunsDefault);
  simulation::ReplayCommand replay("simulation_node", "StrongSimulation.IsLinearizable");
  Probes all;
  Nanos simulated = 0;
  const double begun = processor_seconds();
  for (uint64_t seed = first; seed < first + runs; ++seed) {
    const char* command = replay.set(seed);
    try {
      const Report report = StrongRun(seed).run();
      for (const auto& [name, count] : report.probes) all[name] += count;
      simulated += report.simulated;
    } catch (const simulation::Violation& violation) {
      FAIL() << "seed " << seed << ": " << violation.what() << "\n" << command;
    }
  }
  Network::get().reset();
  std::string counts;
  for (const auto& [name, count] : all) counts += ", " + name + ": " + std::to_string(count);
  std::printf("%lld s in %.1f s of processor%s\n", static_cast<long long>(simulated / kSecond), processor_seconds() - begun,
              counts.c_str());
  EXPECT_LE(10 * all["history undecided"], all["history linearizable"]);
  if (runs < kStrongRunsForAllPaths) return;
  for (const char* path : {"condition failed", "conflict", "dissolved", "journal election", "machine failed", "machine isolated",
                           "partition split", "region cut off", "witness"})
    EXPECT_GT(all[path], 0u) << "no run reached: " << path;
}

}  // namespace
}  // namespace stator::simulated
