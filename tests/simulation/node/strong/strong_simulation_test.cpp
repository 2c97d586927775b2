// Goal: a strongly consistent table is linearizable through cuts, clock jumps, failovers, replaced voters, splits and its
// dissolving; a retried write takes effect once and a conflicting one never; and any two regions go on without the third
// (docs/internals/strong_tables.md).
//
//   STATOR_SIM_RUNS=n   so many runs (default 6)
//   STATOR_SEED=s       begin with this seed; with STATOR_SIM_RUNS unset, run it alone
//   STATOR_SIM_LOG=1    print what the nodes log
#include <gtest/gtest.h>

#include "tests/simulation/node/seed_loop.h"
#include "tests/simulation/node/strong/strong_run.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

constexpr uint64_t kStrongRunsDefault = 6;
constexpr uint64_t kStrongRunsForAllPaths = 30;

TEST(StrongSimulation, IsLinearizable) {
  const auto seeds = simulation::Seeds::of_environment(kStrongRunsDefault);
  Probes all = run_seeds<StrongRun>(seeds);
  if (HasFatalFailure()) return;
  EXPECT_LE(10 * all["history undecided"], all["history linearizable"]);
  if (seeds.count < kStrongRunsForAllPaths) return;
  for (const char* path : {"condition failed", "conflict", "dissolved", "journal election", "machine failed", "machine isolated",
                           "partition split", "region cut off", "witness"})
    EXPECT_GT(all[path], 0u) << "no run reached: " << path;
}

}  // namespace
}  // namespace stator::simulated
