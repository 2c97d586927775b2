// Goal: a disk that is full, fails or damages a file loses nothing silently and does not stop the cluster, and a refused start
// changes nothing (docs/internals/simulation.md).
//
//   STATOR_SIM_RUNS=n   so many runs (default 12)
//   STATOR_SEED=s       begin with this seed; with STATOR_SIM_RUNS unset, run it alone
//   STATOR_SIM_LOG=1    print what the nodes log
#include <gtest/gtest.h>

#include <cstdio>

#include "tests/simulation/node/disks/disk_run.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated::disks {
namespace {

constexpr uint64_t kDiskRunsDefault = 12;
// What runs of the default size have to reach, or they prove too little.
constexpr const char* kDiskProbes[] = {
    "call failed while serving", "process ended by a failed store", "refused start compared",
    "folder replaced",           "journal sent as a snapshot",      "rebuilt node read as the leader",
};
// So many runs have to inject every fault into every kind of file.
constexpr uint64_t kRunsForAllPairs = 1000;

void expect_all_pairs(const Probes& probes) {
  constexpr std::string_view kSuffix = "on the disk";
  for (const auto& [name, count] : probes) {
    // A file that is seldom there, as a temporary one, cannot be expected to be drawn.
    if (!name.ends_with(kSuffix) || count < kRunsForAllPairs) continue;
    const std::string kind = name.substr(0, name.size() - kSuffix.size());
    for (const char* damage : kDamageNames) EXPECT_TRUE(probes.contains(kind + damage)) << kind << damage;
    for (const SystemError& error : {kNoSpace, kIoError, kNoDescriptor})
      EXPECT_TRUE(probes.contains(kind + error.name)) << kind << error.name;
  }
}

TEST(DiskSimulation, LosesNothing) {
  const auto [first, runs] = simulation::Seeds::of_environment(kDiskRunsDefault);
  simulation::ReplayCommand replay("simulation_node", "DiskSimulation.LosesNothing");
  Probes all;
  for (uint64_t seed = first; seed < first + runs; ++seed) {
    const char* command = replay.set(seed);
    const double begun = processor_seconds();
    try {
      const Report report = DiskRun(seed).run_disks();
      for (const auto& [name, count] : report.probes) all[name] += count;
      std::printf("run %llu, %.0f s in %.2f s of processor: %llu faults, %s, %llu switches\n",
                  static_cast<unsigned long long>(seed), static_cast<double>(report.simulated) / 1e9, processor_seconds() - begun,
                  static_cast<unsigned long long>(report.faults), report.workloads.c_str(),
                  static_cast<unsigned long long>(report.switches));
    } catch (const simulation::Violation& violation) {
      ADD_FAILURE() << "seed " << seed << ": " << violation.what() << "\n" << command;
    }
    std::fflush(stdout);
  }
  for (const auto& [name, count] : all) std::printf("  %-56s %llu\n", name.c_str(), static_cast<unsigned long long>(count));
  if (runs >= kRunsForAllPairs) expect_all_pairs(all);
  if (runs < kDiskRunsDefault) return;
  for (const char* probe : kDiskProbes) EXPECT_TRUE(all.contains(probe)) << probe;
}

TEST(DiskSimulation, EqualSeedsGiveEqualRuns) {
  const uint64_t trace = DiskRun(3).run_disks().trace;
  EXPECT_NE(DiskRun(2).run_disks().trace, trace);
  EXPECT_EQ(DiskRun(3).run_disks().trace, trace);
}

}  // namespace
}  // namespace stator::simulated::disks
