// Goal: the replicas of a global table converge to the greatest version of each item through cuts, clock jumps, failovers,
// splits, trimmed change logs, restored disk snapshots and changes of the members; deleted items never return, tombstones are
// collected, and no write fails because another region is unreachable (docs/internals/regions.md).
//
//   STATOR_SIM_RUNS=n   so many runs (default 12)
//   STATOR_SEED=s       begin with this seed; with STATOR_SIM_RUNS unset, run it alone
//   STATOR_SIM_LOG=1    print what the nodes log
#include <gtest/gtest.h>

#include "tests/simulation/node/regions/region_run.h"
#include "tests/simulation/node/seed_loop.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

constexpr uint64_t kRegionRunsDefault = 12;
constexpr uint64_t kRegionRunsForAllPaths = 100;

TEST(RegionSimulation, Converges) {
  const auto seeds = simulation::Seeds::of_environment(kRegionRunsDefault);
  Probes all = run_seeds<RegionRun>(seeds);
  if (HasFatalFailure() || seeds.count < kRegionRunsForAllPaths) return;
  for (const char* path :
       {"change log overrun", "conflict", "machine failed", "member added", "member removed", "member removed by force",
        "new epoch after a restart", "older copy fenced", "older copy repaired", "partition split", "transaction"})
    EXPECT_GT(all[path], 0u) << "no run reached: " << path;
}

TEST(RegionLedger, AllowsOnlyWhatLastWriterWinsAllows) {
  const auto allows = [](const std::vector<Ledger::Write>& writes, const std::string& value) {
    Ledger ledger(kSecond);
    for (const Ledger::Write& write : writes) ledger.wrote(write);
    try {
      ledger.check_final(value.empty() ? std::map<std::string, std::string>{} : std::map<std::string, std::string>{{"k", value}});
      return true;
    } catch (const simulation::Violation&) {
      return false;
    }
  };
  const Ledger::Write first{"k", "a", 1, 0, 1};
  const Ledger::Write concurrent{"k", "b", 2, kSecond, kSecond + 1};
  const Ledger::Write deletion{"k", "", 2, 5 * kSecond, 5 * kSecond + 1};
  const Ledger::Write expiring{"k", "c", 1, 0, 1, false, 9 * kSecond};
  const Ledger::Write renewal{"k", "d", 2, kSecond, kSecond + 1, false, kNever, "c"};
  EXPECT_TRUE(allows({first, concurrent}, "a"));
  EXPECT_TRUE(allows({first, concurrent}, "b"));
  EXPECT_FALSE(allows({first, concurrent}, ""));
  EXPECT_FALSE(allows({first, deletion}, "a"));
  EXPECT_TRUE(allows({first, deletion}, ""));
  EXPECT_TRUE(allows({expiring}, ""));
  EXPECT_FALSE(allows({expiring, renewal}, ""));
  EXPECT_FALSE(allows({expiring, renewal}, "c"));
}

}  // namespace
}  // namespace stator::simulated
