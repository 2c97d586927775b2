// Goal: wherever a path between regions exists, writes are replicated and strong tables are served, and the status is
// correct, through broken links, nodes that are cut off from their regions, little bandwidth, delay, changing addresses and
// restored disks (docs/internals/regions.md).
//
//   STATOR_SIM_RUNS=n   so many runs (default 2)
//   STATOR_SEED=s       begin with this seed; with STATOR_SIM_RUNS unset, run it alone
//   STATOR_SIM_LOG=1    print what the nodes log
#include <gtest/gtest.h>

#include "tests/simulation/node/regions/link_run.h"
#include "tests/simulation/node/seed_loop.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

constexpr uint64_t kLinkRunsDefault = 2;
constexpr uint64_t kLinkRunsForAllPaths = 50;

TEST(LinkSimulation, MakesProgress) {
  const auto seeds = simulation::Seeds::of_environment(kLinkRunsDefault);
  Probes all = run_seeds<LinkRun>(seeds);
  if (HasFatalFailure() || seeds.count < kLinkRunsForAllPaths) return;
  for (const char* path :
       {"addresses changed in turn", "all addresses changed at once", "copy", "dialling blocked", "direction down", "link down",
        "moved to another node", "nodes cut off", "older copy fenced", "region down", "relayed"})
    EXPECT_GT(all[path], 0u) << "no run reached: " << path;
}

}  // namespace
}  // namespace stator::simulated
