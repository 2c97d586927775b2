// Goal: no command deletes the last sound replica, a damaged one is never active, expiry goes by the real clock and loses to
// every renewal, and a comparison finds exactly the keys that differ (damage_run.h). The variables are those of
// region_simulation_test.cpp; most stories have two runs by default.
#include <gtest/gtest.h>

#include "tests/simulation/node/regions/damage_run.h"
#include "tests/simulation/node/seed_loop.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

void tell_story(const std::function<void(DamageRun&)>& story, uint64_t runs_default = 2) {
  for_each_seed(simulation::Seeds::of_environment(runs_default), [&story](uint64_t seed) {
    DamageRun run(seed);
    story(run);
  });
}

// Only in some runs is the deletion accepted before the older copy has been repaired or fenced.
TEST(DamageSimulation, TheLastSoundReplicaStays) { tell_story(&DamageRun::delete_beside_an_older_copy, 10); }

TEST(DamageSimulation, APartialCopyIsNotActive) { tell_story(&DamageRun::lose_the_source_of_a_copy); }

TEST(DamageSimulation, ASlowCopyIsComplete) { tell_story(&DamageRun::copy_slowly); }

TEST(DamageSimulation, ExpiryLosesToRenewals) { tell_story(&DamageRun::renew_during_expiry); }

TEST(DamageSimulation, OneWrongClockLeavesNoTrace) {
  tell_story([](DamageRun& run) { run.correct_a_clock(false); });
}

TEST(DamageSimulation, WrongClocksExpireNothingLater) {
  tell_story([](DamageRun& run) { run.correct_a_clock(true); });
}

TEST(DamageSimulation, ReplicasAreComparedAndRepaired) { tell_story(&DamageRun::compare_and_repair); }

}  // namespace
}  // namespace stator::simulated
