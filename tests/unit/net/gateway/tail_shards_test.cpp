// Goal: in any lineage of shards, a live tail starts exactly where it is told to, and a client that comes back with any token it
// was given gets each record once, parents first.
#include "net/gateway/tail_shards.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace stator::net {
namespace {

using Kind = TailStart::Kind;

constexpr uint64_t kRecordsOfShard = 3;

std::string tail_id(uint64_t number, uint64_t partition) { return model::shard_id(number, model::PartitionId(partition)); }

// Two roots, which roll and split. Shard number n has its records at the indexes n, n + 1 and n + 2.
TailShards::Listing random_lineage(std::mt19937& random) {
  TailShards::Listing all{{tail_id(10, 1), "", {10, 0}}, {tail_id(10, 2), "", {10, 0}}};
  std::vector<std::string> open{all[0].id, all[1].id};
  for (uint64_t number = 20; number < 90; number += 10) {
    const size_t chosen = random() % open.size();
    const std::string parent = std::exchange(open[chosen], tail_id(number, chosen + 1));
    all.push_back({open[chosen], parent, {number, 0}});
    if (random() % 2 == 0) all.push_back({open.emplace_back(tail_id(number, open.size() + 1)), parent, {number, 0}});
  }
  return all;
}

// Answers the tail's requests in a random order, and reconnects at random. Returns the records, as shard and index.
std::vector<std::pair<std::string, uint64_t>> follow_lineage(const TailShards::Listing& listing, TailStart start,
                                                             std::mt19937& random) {
  const uint64_t since_index = start.origin.since.micros / 1000;
  start.origin.stream = model::Stamp{1000};
  std::vector<std::pair<std::string, uint64_t>> got;
  for (;;) {
    TailShards shards(start);
    EXPECT_TRUE(shards.update(listing).empty());
    TailShards::Steps asked;
    do {
      const TailShards::Steps steps = shards.next();
      asked.place.insert(asked.place.end(), steps.place.begin(), steps.place.end());
      asked.read.insert(asked.read.end(), steps.read.begin(), steps.read.end());
      if (asked.place.empty() && asked.read.empty()) {
        EXPECT_TRUE(shards.finished());
        return got;
      }
      const size_t chosen = random() % (asked.place.size() + asked.read.size());
      if (chosen < asked.place.size()) {
        const auto [id, from] = asked.place[chosen];
        std::erase(asked.place, std::pair(id, from));
        const uint64_t first = model::parse_shard_id(id)->number;
        const uint64_t wanted = from == Kind::kLatest ? first + 2 : from == Kind::kTime ? since_index : first;
        shards.placed(id, {std::clamp(wanted, first, first + kRecordsOfShard), 0});
      } else {
        const auto [id, place] = asked.read[chosen - asked.place.size()];
        std::erase(asked.read, std::pair(id, place));
        const bool over = place.index == model::parse_shard_id(id)->number + kRecordsOfShard;
        if (!over) got.emplace_back(id, place.index);
        shards.advanced(id, {place.index + (over ? 0 : 1), 0}, over);
      }
    } while (!shards.started() || random() % 16 != 0);
    start = *parse_tail_start(encode_tail_token(shards.places(), start.origin));
  }
}

TEST(TailShards, StartsWhereItIsToldAndResumesAnywhere) {
  for (unsigned seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const TailShards::Listing listing = random_lineage(random);
    const TailStart start = *parse_tail_start(seed % 3 == 0 ? "latest" : seed % 3 == 1 ? "trim_horizon" : "0.0415");
    std::vector<std::pair<std::string, uint64_t>> expected;
    for (const TailShards::Listed& shard : listing) {
      const bool leaf = std::ranges::count(listing, shard.id, &TailShards::Listed::parent) == 0;
      for (uint64_t index = shard.first.index; index < shard.first.index + kRecordsOfShard; ++index) {
        // For `latest`, the last record of each open shard is written after the start.
        if (start.kind == Kind::kLatest ? leaf && index == shard.first.index + 2 : index >= start.origin.since.micros / 1000)
          expected.emplace_back(shard.id, index);
      }
    }
    auto got = follow_lineage(listing, start, random);
    for (const TailShards::Listed& shard : listing) {
      const auto child = std::ranges::find_if(got, [&](const auto& one) { return one.first == shard.id; });
      EXPECT_TRUE(std::none_of(child, got.end(), [&](const auto& one) { return one.first == shard.parent; }));
    }
    std::ranges::sort(got);
    std::ranges::sort(expected);
    EXPECT_EQ(got, expected);
  }
}

TEST(TailShards, AnExpiredShardIsReportedAndItsDescendantsAreRead) {
  TailShards shards(*parse_tail_start(encode_tail_token({{tail_id(10, 1), {11, 0}}})));
  EXPECT_TRUE(shards.looks_stale({{tail_id(5, 1), "", {5, 0}}}));
  const TailShards::Listing listing{{tail_id(30, 1), tail_id(20, 1), {30, 0}}};
  EXPECT_FALSE(shards.looks_stale(listing));
  EXPECT_EQ(shards.update(listing), std::vector{tail_id(10, 1)});
  const TailShards::Steps steps = shards.next();
  ASSERT_EQ(steps.read.size(), 1U);
  EXPECT_EQ(steps.read[0], std::pair(tail_id(30, 1), api::StreamPlace{30, 0}));
}

TEST(TailToken, TimesMayBeWrittenAsPeopleAndStatorDo) {
  constexpr uint64_t kSix = 1'798'092'000'000'000;
  const model::Stamp now{kSix + 5'400'000'000};
  for (const char* text :
       {"1798092000", "2026-12-24T06:00:00Z", "2026-12-24T06:00:00.000 (UTC)", "2026-12-24 6:00", "20261224T060000Z",
        "2026-12-24 07:00:00 +0100", "2026-12-24t01:00-05:00", "90m", "1h30m", "1.5 hours ago"})
    EXPECT_EQ(parse_tail_start(text, now).value_or(TailStart()).origin.since.micros, kSix) << text;
  for (const char* text : {"", " ", "m", "5x", "5m3", "inf", "1798092000000", "9999w", "2026-12-24 06:00 CET", "1969-12-31"})
    EXPECT_FALSE(parse_tail_start(text, now)) << text;
  EXPECT_EQ(parse_tail_start("TRIM_HORIZON").value_or(TailStart()).kind, TailStart::Kind::kTrimHorizon);
}

TEST(TailToken, TimesAreReadOrRefused) {
  EXPECT_EQ(parse_tail_start("2020-01-01T00:00:01.5Z")->origin.since.micros, 1'577'836'801'500'000U);
  for (const char* text : {"2020-13-01T00:00:00Z", "2020-02-30T00:00:00Z", "-1", "nan", "AQ"})
    EXPECT_FALSE(parse_tail_start(text)) << text;
}

}  // namespace
}  // namespace stator::net
