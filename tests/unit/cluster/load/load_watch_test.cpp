// Goal: a replica offers a cut only where a split would divide its work, and reports figures that the planner can trust.
#include "cluster/load/load_watch.h"

#include <gtest/gtest.h>

#include <cmath>
#include <random>

#include "cluster/load/load_cuts.h"
#include "cluster/load/wait_watch.h"

namespace stator::cluster {
namespace {

std::string sampled_item(uint64_t collection, uint64_t sort_key = 0) {
  return std::string(16, static_cast<char>(1 + collection)) + std::to_string(1'000'000 + sort_key);
}

// `request` takes a random number and the number of the sample, and returns an item's key or a LoadSample.
std::vector<LoadCut> cuts_of(const auto& request, bool within = true) {
  std::mt19937_64 random(1);
  std::vector<LoadSample> samples;
  while (samples.size() < kLoadSamplesMax) samples.push_back(LoadSample{request(random(), samples.size())});
  return find_load_cuts(samples, within);
}

model::KeyRange sampled_collection(uint64_t collection) {
  const std::string hash = sampled_item(collection).substr(0, model::kHashSize);
  return {hash, model::prefix_end(hash)};
}

TEST(LoadCuts, AreBetweenCollectionsNearAHalfAndAThird) {
  const auto cuts = cuts_of([](uint64_t chance, uint64_t number) { return sampled_item(chance % 90, number); });
  ASSERT_EQ(cuts.size(), 2U);
  EXPECT_NEAR(closest_cut(cuts, 0.5).at[0], 46, 5);
  EXPECT_NEAR(closest_cut(cuts, 0.3).at[0], 31, 5);
  for (const LoadCut& cut : cuts) EXPECT_EQ(cut.at.size(), 16U);
}

TEST(LoadCuts, AreWithinABusyCollectionUnlessItHasLocalIndexes) {
  const auto key = [](uint64_t chance, uint64_t number) { return sampled_item(number % 10 == 0 ? 1 : 5, chance % 1000); };
  const auto cuts = cuts_of(key);
  ASSERT_FALSE(cuts.empty());
  EXPECT_GT(cuts[0].at, sampled_item(5, 350));
  EXPECT_LT(cuts[0].at, sampled_item(5, 550));
  EXPECT_TRUE(cuts_of(key, false).empty());
}

TEST(LoadCuts, DoNotExistIfOneHalfWouldGetAllTheWork) {
  EXPECT_TRUE(
      cuts_of([](uint64_t chance, uint64_t number) { return sampled_item(number % 10 == 0 ? chance % 90 : 40); }).empty());
  // Concurrent clients shuffle neighbouring timestamps.
  EXPECT_TRUE(cuts_of([](uint64_t chance, uint64_t number) { return sampled_item(1, number + (chance % 50)); }).empty());
  EXPECT_TRUE(cuts_of([](uint64_t chance, uint64_t number) { return sampled_item(1, 5000 - number + (chance % 50)); }).empty());
}

TEST(LoadCuts, DoNotExistIfMostRequestsWouldGoToBothHalves) {
  for (const model::KeyRange& range : {model::KeyRange{}, sampled_collection(1)}) {
    const auto cuts_with = [&](uint64_t pages_in_ten) {
      return cuts_of([&](uint64_t chance, uint64_t number) {
        return number % 10 < pages_in_ten ? page_sample(range, true, {}) : LoadSample{sampled_item(1, chance % 1000)};
      });
    };
    EXPECT_TRUE(cuts_with(7).empty());
    EXPECT_FALSE(cuts_with(4).empty());
  }
}

TEST(LoadCuts, DoNotPartAHotItemFromTheQueriesThatReadIt) {
  const auto visit = [](uint64_t, uint64_t number) {
    return number % 2 == 0 ? page_sample(sampled_collection(1), true, {}) : LoadSample{sampled_item(1)};
  };
  EXPECT_TRUE(cuts_of(visit).empty());
}

TEST(LoadCuts, DividePagesThatStayOnOneSide) {
  const auto of_collections = [](uint64_t chance, uint64_t) { return page_sample(sampled_collection(chance % 2), true, {}); };
  EXPECT_FALSE(cuts_of(of_collections, false).empty());
  for (const bool forward : {true, false}) {
    const auto of_ten_items = [forward](uint64_t chance, uint64_t) {
      const uint64_t start = 10 + (chance % 1000);
      model::KeyRange range = sampled_collection(1);
      (forward ? range.from : range.to) = sampled_item(1, start);
      return page_sample(range, forward, sampled_item(1, forward ? start + 10 : start - 10));
    };
    EXPECT_FALSE(cuts_of(of_ten_items).empty());
  }
}

TEST(LoadCuts, DoNotPartTheHeadOfAQueueFromItsTail) {
  for (const bool forward : {true, false}) {
    for (const uint64_t backlog : {8, 300, 100'000}) {
      const auto job = [forward](uint64_t number) { return sampled_item(1, forward ? number : 500'000 - number); };
      const auto request = [&](uint64_t chance, uint64_t number) {
        const uint64_t head = number / 3;
        if (number % 50 == 0) return LoadSample{job(head + (chance % backlog))};  // A client asks about its job.
        if (number % 3 == 0) return page_sample(sampled_collection(1), forward, backlog > 25 ? job(head + 25) : "");
        return LoadSample{job(head + (number % 3 == 1 ? backlog : chance % 8))};
      };
      EXPECT_TRUE(cuts_of(request).empty()) << backlog << (forward ? " ascending" : " descending");
    }
  }
}

TEST(LoadCuts, DoNotLieAmongTheLargePutsOfAQueue) {
  const auto key = [](uint64_t, uint64_t number) { return sampled_item(1, number + (number % 10 < 7 ? 100'000 : 0)); };
  EXPECT_TRUE(cuts_of(key).empty());
}

TEST(LoadCuts, PartTwoTimeSeries) {
  EXPECT_FALSE(cuts_of([](uint64_t chance, uint64_t number) { return sampled_item(chance % 2, number); }).empty());
  EXPECT_FALSE(cuts_of([](uint64_t chance, uint64_t number) { return sampled_item(chance % 2, 5000 - number); }).empty());
}

TEST(LoadCuts, DivideTransactionsOnlyIfFewWouldCross) {
  const auto cuts_with = [](uint64_t transfers_in_ten) {
    return cuts_of([=](uint64_t chance, uint64_t number) {
      const uint64_t other = number % 10 < transfers_in_ten ? chance / 90 : chance;
      return transaction_sample(std::vector{sampled_item(chance % 90), sampled_item(other % 90, 1)}, number);
    });
  };
  EXPECT_TRUE(cuts_with(10).empty());
  EXPECT_FALSE(cuts_with(2).empty());
}

TEST(LoadCuts, DivideTheItemsOfBatchesButNotTheirCalls) {
  const auto bulk_load = [](uint64_t chance, uint64_t number) {
    std::vector<std::string> keys;
    while (keys.size() < 25) keys.push_back(sampled_item((chance + (7 * keys.size())) % 90));
    return batch_sample(keys, number);
  };
  EXPECT_FALSE(cuts_of(bulk_load).empty());
  // The second item has a quarter of the work, but each of its requests would still go to the first one's half too.
  const auto beside_a_hot_item = [](uint64_t, uint64_t number) {
    return number % 2 == 0 ? LoadSample{sampled_item(1)}
                           : batch_sample(std::vector{sampled_item(1), sampled_item(2)}, number / 2);
  };
  EXPECT_TRUE(cuts_of(beside_a_hot_item).empty());
}

// Counts the seconds of 24 in which a cut is offered. `request` takes a random number and the time in milliseconds.
int seconds_with_cuts(const auto& request, bool tied_by_transactions = false) {
  std::mt19937_64 random(1);
  LoadWatch watch(model::PartitionId(1), 1, ReplicaRole::kLeader);
  int count = 0;
  for (uint64_t second = 0; second < 24; ++second) {
    std::vector<LoadSample> samples;
    while (samples.size() < 250) samples.push_back(LoadSample{request(random(), (1000 * second) + (4 * samples.size()))});
    watch.add(1, ReplicaRole::kLeader, {.items = 1000, .work = {.writes = 0.5}}, std::move(samples));
    watch.look_for_cuts(true);
    count += watch.load().cuts.empty() ? 0 : 1;
  }
  EXPECT_EQ(watch.has_hot_key(), count == 0);
  EXPECT_EQ(watch.has_hot_key() && watch.is_tied_by_transactions(), tied_by_transactions);
  return count;
}

TEST(LoadWatch, ARangeThatDriftsSlowlyIsNotCut) {
  EXPECT_GE(seconds_with_cuts([](uint64_t chance, uint64_t) { return sampled_item(1, chance % 120'000); }), 12);
  // The requests go to the items of the last two minutes.
  EXPECT_EQ(seconds_with_cuts([](uint64_t chance, uint64_t now) { return sampled_item(1, now + (chance % 120'000)); }), 0);
  EXPECT_EQ(seconds_with_cuts([](uint64_t chance, uint64_t now) { return sampled_item(1, 500'000 - now - (chance % 120'000)); }),
            0);
  const auto with_strays = [](uint64_t chance, uint64_t now) {
    return sampled_item(1, (chance % 30'000) + (now % 100 == 0 ? 0 : 500'000 + now));
  };
  EXPECT_EQ(seconds_with_cuts(with_strays), 0);
  EXPECT_GE(seconds_with_cuts([](uint64_t chance, uint64_t now) { return sampled_item(chance % 10, now); }), 20);
}

TEST(LoadWatch, TellsWhenTransactionsPreventACut) {
  const auto transfer = [](uint64_t chance, uint64_t now) {
    return transaction_sample(std::vector{sampled_item(chance % 10), sampled_item(chance / 10 % 10)}, now);
  };
  EXPECT_EQ(seconds_with_cuts(transfer, /*tied_by_transactions=*/true), 0);
}

TEST(WaitWatch, CountsOnlySustainedWaitsAndRemembersThemForADay) {
  WaitWatch watch;
  double total = 100;
  const auto waiting_after = [&](int windows, double share, double seconds = 1) {
    for (int i = 0; i < windows; ++i) {
      total += share * seconds;
      watch.add(seconds, {total / 2, total});
    }
    return watch.waiting();
  };
  EXPECT_EQ(waiting_after(7, 1), 0);
  EXPECT_EQ(waiting_after(10, 0.25), 0.25);
  EXPECT_FALSE(watch.has_waited());
  EXPECT_EQ(waiting_after(8, 0.75, 2), 0.75);
  EXPECT_EQ(waiting_after(3, 0), 0);
  EXPECT_TRUE(watch.has_waited());
  waiting_after(24, 0, 3600);
  EXPECT_FALSE(watch.has_waited());
}

TEST(LoadWatch, ABurstIsNotSustained) {
  LoadWatch watch(model::PartitionId(1), 1, ReplicaRole::kLeader);
  const LoadWindow busy{.seconds = 2, .items = 1000, .write_limit_share = 1};
  for (size_t i = 0; i < kSustainedWindows; ++i) {
    EXPECT_EQ(watch.load().sustained_items, 0U);
    EXPECT_FALSE(watch.load().at_partition_limit);
    watch.add(1, ReplicaRole::kLeader, busy, {});
  }
  EXPECT_EQ(watch.load().sustained_items, 500U);
  EXPECT_TRUE(watch.load().at_partition_limit);
  watch.add(1, ReplicaRole::kLeader, {}, {});
  EXPECT_EQ(watch.load().sustained_items, 0U);
}

TEST(LoadWatch, WorkStaysProvisionalUntilItsNewOwnerCanReportIt) {
  LoadWatch watch(model::PartitionId(1), 1, ReplicaRole::kLeader);
  for (int i = 0; i < 5; ++i) watch.add(1, ReplicaRole::kLeader, {.items = 10, .work = {.writes = 0.5}}, {});
  for (int i = 0; i < 3; ++i) {
    watch.add(1, ReplicaRole::kRemoved, {}, {});
    EXPECT_TRUE(watch.load().provisional);
    EXPECT_EQ(watch.load().work.writes, 0.5);
  }
  watch.add(1, ReplicaRole::kRemoved, {}, {});
  EXPECT_TRUE(watch.is_idle());
}

TEST(LoadReportWire, KeepsAllFieldsAndRefusesNonsense) {
  LoadReport report{0.5, 0.25, {{model::PartitionId(7), 3, true, {1, 2, 4}, 900, true, {{"key", 0.5}}}}, 0.75, true};
  const std::string bytes = encode_load_report(report);
  EXPECT_EQ(decode_load_report(bytes), report);
  std::mt19937_64 random(1);
  for (int i = 0; i < 5000; ++i) {
    std::string damaged = bytes;
    damaged[random() % damaged.size()] = static_cast<char>(random());
    EXPECT_GE(decode_load_report(damaged).value_or(report).utilization(), 0);
  }
  report.replicas[0].work.writes = std::nan("");
  EXPECT_FALSE(decode_load_report(encode_load_report(report)));
}

}  // namespace
}  // namespace stator::cluster
