// Goal: a node is judged impaired if it is much worse than its peers for some time, and in no other case.
#include "cluster/metadata/health_judge.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace stator::cluster {
namespace {

HealthSample sample_of_syncs(std::optional<uint32_t> own_ms, const std::vector<uint32_t>& peers_ms) {
  HealthSample sample{.sync_ms = own_ms, .waiting_ms = own_ms.value_or(0)};
  for (const uint32_t millis : peers_ms) sample.peers.push_back({.sync_ms = millis});
  return sample;
}

Verdict verdict_after(HealthJudge& judge, const HealthSample& sample, int samples = 100) {
  for (int i = 1; i < samples; ++i) judge.judge(sample);
  return judge.judge(sample).verdict;
}

int samples_of_recovery(HealthJudge& judge) {
  int samples = 1;
  while (samples < 10'000 && judge.judge({}).verdict.has(Impairment::kRecovering)) ++samples;
  return samples;
}

TEST(HealthJudge, DisksAreJudgedByComparison) {
  using enum Impairment;
  const struct {
    const char* name;
    uint32_t own_ms;
    std::vector<uint32_t> peers_ms;
    Verdict expected;
  } cases[] = {
      {"slower, but fast enough", 49, {0, 0}, {}},
      {"one slow disk", 250, {1, 2}, {kDiskSlow}},
      {"not much slower", 250, {51, 51}, {}},
      {"two slow disks of three", 250, {250, 1}, {}},
      {"two slow disks of five", 250, {250, 1, 1, 1}, {kDiskSlow}},
      {"three busy disks among idle ones", 250, {200, 200, 1, 1, 1, 1, 1, 1}, {}},
      {"one hung disk", 9'000, {1, 1}, {kDiskHung}},
      {"a hung disk beside slow ones", 9'000, {250, 250}, {kDiskHung}},
      {"two hung disks of five", 9'000, {9'000, 1, 1, 1}, {kDiskHung}},
      {"all disks hang", 9'000, {8'000, 9'000}, {}},
      {"all disks hang, and this one was the first", 90'000, {2'000, 2'000}, {kDiskSlow}},
      {"no peer reports", 9'000, {}, {}},
  };
  for (const auto& one : cases) {
    HealthJudge judge;
    EXPECT_EQ(verdict_after(judge, sample_of_syncs(one.own_ms, one.peers_ms)), one.expected) << one.name;
  }
}

TEST(HealthJudge, AnHourOnAnOverloadedMachineGivesNoVerdict) {
  std::mt19937 random(1);
  const auto noisy = [&] { return uint32_t{1} << (random() % 10); };
  HealthJudge judge;
  for (int i = 0; i < 3'600 * kHealthSamplesPerSecond; ++i) {
    const uint32_t own_ms = i % 100 < 2 ? 30'000 : noisy();  // now and then the process is paused during a sync
    ASSERT_TRUE(judge.judge(sample_of_syncs(own_ms, {noisy(), noisy()})).verdict.sound()) << i;
  }
}

TEST(HealthJudge, OnlyASyncThatStillRunsIsAHang) {
  HealthSample ended = sample_of_syncs(5'000, {1, 1});
  ended.waiting_ms = 0;
  HealthJudge judge;
  EXPECT_TRUE(verdict_after(judge, ended, 8).sound());
  EXPECT_EQ(verdict_after(judge, ended), Verdict{Impairment::kDiskSlow});
  verdict_after(judge, sample_of_syncs(5'000, {1, 1}));
  EXPECT_EQ(verdict_after(judge, ended), Verdict{Impairment::kDiskHung});
}

TEST(HealthJudge, AVerdictOutlastsGoodMomentsAndMissingEvidence) {
  const Verdict slow{Impairment::kDiskSlow};
  HealthJudge judge;
  ASSERT_EQ(verdict_after(judge, sample_of_syncs(250, {1, 1})), slow);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(judge.judge(sample_of_syncs(i % 4 < 2 ? 1 : 250, {1, 1})).verdict, slow);
  EXPECT_EQ(verdict_after(judge, sample_of_syncs(250, {})), slow);
  EXPECT_EQ(verdict_after(judge, sample_of_syncs(std::nullopt, {1, 1})), slow);
  EXPECT_EQ(verdict_after(judge, sample_of_syncs(1, {}), 10), Verdict{Impairment::kRecovering});
  EXPECT_TRUE(verdict_after(judge, sample_of_syncs(1, {})).sound());
}

TEST(HealthJudge, TheStablePeriodDoublesWithEachRelapse) {
  const HealthSample full{.facts = {Impairment::kDiskFull}};
  HealthJudge judge;
  for (const int factor : {1, 2, 4, 8, 16, 16}) {
    verdict_after(judge, full);
    EXPECT_EQ(samples_of_recovery(judge), factor * kStableSamples);
  }
  verdict_after(judge, {}, 600 * kHealthSamplesPerSecond);
  judge.judge(full);
  EXPECT_EQ(samples_of_recovery(judge), kStableSamples);
  judge.judge({.facts = {Impairment::kDrained}});
  EXPECT_TRUE(judge.judge({}).verdict.sound());
}

TEST(HealthJudge, MetadataIsStaleOnlyIfItStandsStillBehindAPeer) {
  HealthJudge judge;
  HealthSample sample{.metadata_index = 5, .awaits_metadata = true, .peers = {{.metadata_index = 5}}};
  EXPECT_TRUE(verdict_after(judge, sample).sound());
  sample.peers[0].metadata_index = 500;
  while (++sample.metadata_index < 100) EXPECT_TRUE(judge.judge(sample).verdict.sound());
  sample.has_majority = false;
  EXPECT_EQ(verdict_after(judge, sample), Verdict{Impairment::kNoMajority});
  sample.has_majority = true;
  EXPECT_EQ(verdict_after(judge, sample), Verdict{Impairment::kMetadataStale});
}

TEST(HealthJudge, ASecretThatMostNodesCannotOpenImpairsNone) {
  HealthJudge judge;
  HealthSample sample{.metadata_index = 5, .unopened_secrets = 1};
  sample.peers = {{.metadata_index = 5, .unopened_secrets = 1}, {.metadata_index = 4}};
  EXPECT_TRUE(verdict_after(judge, sample).sound());
  sample.peers[1].metadata_index = 5;
  EXPECT_TRUE(verdict_after(judge, sample).sound());
  sample.peers[0].unopened_secrets = 0;
  EXPECT_EQ(verdict_after(judge, sample), Verdict{Impairment::kKeysUnusable});
}

TEST(HealthJudge, OnlyANodeInDoubtAsksItsPeers) {
  HealthJudge judge;
  EXPECT_FALSE(judge.judge(sample_of_syncs(1, {})).wants_reports);
  const HealthReport report = judge.judge(sample_of_syncs(kSlowSyncMs, {}));
  EXPECT_TRUE(report.wants_reports && report.wants_syncs);
}

TEST(HealthJudge, ReportsSurviveTheWire) {
  const HealthReport filled{{Impairment::kDrained, Impairment::kDiskHung}, 0, 7, 2, 30, true, true};
  for (const HealthReport& report : {HealthReport{}, filled})
    EXPECT_EQ(decode_health_report(encode_health_report(report)).value(), report);
  EXPECT_FALSE(decode_health_report("no message").ok());
  EXPECT_EQ(decode_late_requests(encode_late_requests({3, 70})).value(), (model::LateRequests{3, 70}));
  EXPECT_FALSE(decode_late_requests("no message").ok());
  EXPECT_EQ(Verdict::from_bits(1U << 31U), Verdict{Impairment::kUnspecified});
}

}  // namespace
}  // namespace stator::cluster
