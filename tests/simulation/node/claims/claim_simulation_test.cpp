// Goal: no strong read returns an older item than an earlier one did, and no response misstates what was written, while tables
// are throttled and split, leaders fail, and the homes of transactions are slow (docs/internals/simulation.md).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>

#include "actors/runtime/ticker.h"
#include "tests/simulation/node/claims/item_histories.h"
#include "tests/simulation/node/seed_loop.h"

namespace stator::simulated::claims {
namespace {

class ClaimRun final : public Run {
 public:
  using Run::Run;

  Report run() {
    open();
    HostOptions options;
    options.tick = actors::kTick;
    options.partitions_per_table = 1 + static_cast<uint32_t>(draw(2));
    cluster_.begin(chance(700) ? 3 : 5, options);
    const std::unique_ptr<Workload> workload = shared_items(cluster_, report_.probes, 300 * kMillisecond);
    Client client(cluster_, report_.clients, 1);
    workload->prepare(client);
    faulty_ = true;
    {
      std::vector<std::jthread> threads;
      for (size_t i = 0; i < workload->clients(); ++i) threads.emplace_back([&, i] { work(*workload, i + 2, faulty_); });
      threads.emplace_back([this] { keep_distance(); });
      threads.emplace_back([this] { fail_leaders(); });
      threads.emplace_back([this] { slow_homes_down(); });
      threads.emplace_back([this] { happen({{"split", 1, [this](Run&) { split_a_shared_table(); }}}, 25 * kSecond); });
      rest(kDuration, 1, working_);
      faulty_ = false;
    }
    heal();
    check();
    workload->verify(client, cluster_);
    return close();
  }

 private:
  static constexpr Nanos kDuration = 90 * kSecond;

  // Distance widens the time between a decision and its commits. Each fault of the network removes it when it heals.
  void keep_distance() {
    const Nanos delay_max = draw_between(2 * kMillisecond, 40 * kMillisecond);
    for (; faulty_; sleep(100 * kMillisecond)) Network::get().set_weather({delay_max / 4, delay_max});
  }

  void fail_leaders() {
    happen({{"kill", 2, &ClaimRun::kill_one},
            {"power cut", 1, &ClaimRun::cut_power},
            {"orderly restart", 1, &ClaimRun::restart_orderly},
            {"pause", 4, &ClaimRun::pause_one}},
           12 * kSecond);
  }

  void slow_homes_down() {
    happen({{"slow disk", 2, &ClaimRun::slow_disk},
            {"one-way cut", 2, &ClaimRun::cut_one_way},
            {"cut between two", 3, &ClaimRun::cut_between_two}},
           12 * kSecond);
  }

  void split_a_shared_table() {
    const std::string table = "Shared" + std::to_string(draw(3));
    cluster_.split(table, static_cast<uint32_t>(2 + draw(4)), 10 * kSecond);
  }
};

TEST(ClaimSimulation, ReadsNeverGoBackAndResponsesAreTrue) {
  constexpr uint64_t kRuns = 12;
  const simulation::Seeds seeds = simulation::Seeds::of_environment(kRuns);
  Probes probes = run_seeds<ClaimRun>(seeds);
  if (HasFailure() || seeds.count < kRuns) return;
  EXPECT_LE(probes["history undecided"], seeds.count);
  for (uint32_t kind = 0; kind < kReadKinds; ++kind) EXPECT_GT(probes["read of kind " + std::to_string(kind)], 0u) << kind;
  for (uint32_t kind = 0; kind < kWriteKinds; ++kind) EXPECT_GT(probes["write of kind " + std::to_string(kind)], 0u) << kind;
  for (const char* probe : {"partition split", "batch refused in part", "response 200 after an attempt of unknown outcome",
                            "response ProvisionedThroughputExceededException", "response TransactionCanceledException",
                            "response IdempotentParameterMismatchException"}) {
    EXPECT_GT(probes[probe], 0u) << probe;
  }
}

// The checker can fail.
class ItemHistoriesTest : public ::testing::Test {
 protected:
  void write(int number, Claim claim, Verb verb = Verb::kPut, const std::string& token = {}) {
    histories_.add_write({WriteKind::kTransaction, {{item_, verb, number}}, token}, {{claim}, true, "it"}, histories_.moment());
  }
  void read(std::optional<int> number) {
    histories_.add_read(item_, {"Query", {number.has_value(), number, {}, {}}}, histories_.moment());
  }
  void expect_violation(const std::string& words) { EXPECT_THAT(histories_.violations(), ::testing::HasSubstr(words)); }

  const ItemName item_{"Table", "a"};
  ItemHistories histories_;
};

TEST_F(ItemHistoriesTest, AnUnknownWriteMayTakeEffectLateButNotBeTakenBack) {
  write(1, Claim::kMade);
  write(2, Claim::kUnknown);
  write(3, Claim::kUnknown);
  read(1);
  read(2);
  EXPECT_EQ(histories_.violations(), "");
  read(1);
  expect_violation("not linearizable");
}

TEST_F(ItemHistoriesTest, ARefusedPutMayNotAppear) {
  write(1, Claim::kRefused);
  read(std::nullopt);
  EXPECT_EQ(histories_.violations(), "");
  read(1);
  expect_violation("a refused write took effect");
}

TEST_F(ItemHistoriesTest, AWriteThatSucceedsAtARetryMayNotAppearBeforeItsRefusal) {
  const uint64_t called = histories_.moment();
  read(1);
  const auto refused_at = static_cast<Nanos>(histories_.moment());
  histories_.add_write({WriteKind::kSingle, {{item_, Verb::kPut, 1}}}, {{Claim::kMade}, true, "200", refused_at}, called);
  expect_violation("not linearizable");
}

TEST_F(ItemHistoriesTest, ARefusedDeletionMayNotRemoveTheItem) {
  write(1, Claim::kMade);
  write(2, Claim::kRefused, Verb::kDelete);
  read(std::nullopt);
  expect_violation("not linearizable");
}

TEST_F(ItemHistoriesTest, ATokenAppliesOneRequest) {
  write(1, Claim::kRefused, Verb::kPut, "token");
  write(2, Claim::kMade, Verb::kPut, "token");
  write(3, Claim::kUnknown, Verb::kPut, "token");
  EXPECT_EQ(histories_.violations(), "");
  read(3);
  expect_violation("a token was applied for several requests");
}

}  // namespace
}  // namespace stator::simulated::claims
