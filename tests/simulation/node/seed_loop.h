// The loop over seeds that several simulations share.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <cstdio>
#include <functional>
#include <string>

#include "tests/simulation/node/network.h"
#include "tests/simulation/node/run.h"
#include "tests/simulation/node/scheduler.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {

// The first violation ends the loop and fails the current test, with the command that replays it.
inline void for_each_seed(const simulation::Seeds& seeds, const std::function<void(uint64_t)>& run) {
  const ::testing::TestInfo& info = *::testing::UnitTest::GetInstance()->current_test_info();
  const std::string test = std::string(info.test_suite_name()) + "." + info.name();
  simulation::ReplayCommand replay("simulation_node", test.c_str());
  for (uint64_t seed = seeds.first; seed < seeds.first + seeds.count; ++seed) {
    const char* command = replay.set(seed);
    try {
      run(seed);
    } catch (const simulation::Violation& violation) {
      FAIL() << "seed " << seed << ": " << violation.what() << "\n" << command;
    }
  }
  Network::get().reset();
}

// Runs a `SeededRun` for each seed. Prints and returns the sums of their probes.
template <typename SeededRun>
Probes run_seeds(const simulation::Seeds& seeds) {
  Probes all;
  Nanos simulated = 0;
  const double begun = processor_seconds();
  for_each_seed(seeds, [&all, &simulated](uint64_t seed) {
    const Report report = SeededRun(seed).run();
    for (const auto& [name, count] : report.probes) all[name] += count;
    if (report.clients.writes > 0) all["write"] += report.clients.writes;
    simulated += report.simulated;
  });
  std::string counts;
  for (const auto& [name, count] : all) counts += ", " + name + ": " + std::to_string(count);
  std::printf("%lld s in %.1f s of processor%s\n", static_cast<long long>(simulated / kSecond), processor_seconds() - begun,
              counts.c_str());
  return all;
}

}  // namespace stator::simulated
