// Goal: the stages of docs/internals/space.md begin where that page says, and each kind of work stops at its own stage.
#include "cluster/replica/disk_room.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <tuple>

namespace stator::cluster {
namespace {

using enum DiskStage;

TEST(DiskStages, BeginAtTheDocumentedThresholds) {
  constexpr uint64_t kMib = uint64_t{1} << 20U;
  struct Case {
    uint64_t reserve;
    bool was_full;
    uint64_t threshold;
    DiskStage below, at;
  };
  const std::vector<Case> cases{{800, false, 1200, kNoJobs, kAmple},
                                {800, true, 1200, kNoJobs, kAmple},
                                {800, false, 800, kFull, kNoJobs},
                                {800, true, 1000, kFull, kNoJobs},
                                {800, true, 400, kPaused, kFull},
                                {800, true, 100, kExhausted, kPaused},
                                {1024 * kMib, true, 32 * kMib, kExhausted, kPaused},
                                {0, false, 1, kAmple, kAmple}};
  for (const Case& one : cases) {
    SCOPED_TRACE(one.threshold);
    EXPECT_EQ(disk_stage(one.threshold - 1, one.reserve, one.was_full), one.below);
    EXPECT_EQ(disk_stage(one.threshold, one.reserve, one.was_full), one.at);
  }
}

TEST(DiskStages, AMajorityHasTheStageOfItsFullestMember) {
  EXPECT_EQ(stage_of_majority({kAmple, kExhausted, kAmple}), kAmple);
  EXPECT_EQ(stage_of_majority({kAmple, kExhausted, kFull}), kFull);
  EXPECT_EQ(stage_of_majority({kAmple, std::nullopt, kExhausted}), kExhausted);
  EXPECT_EQ(stage_of_majority({kAmple, kAmple, kFull, kFull}), kFull);
  EXPECT_EQ(stage_of_majority({kFull, std::nullopt, std::nullopt}), kAmple);
  EXPECT_EQ(stage_of_majority({}), kAmple);
}

// Returns a letter for each of the group's stages and, within it, each own stage, from kAmple to kExhausted.
std::string shortages_of(DiskWork work, bool over_limit) {
  constexpr std::array kStages{kAmple, kNoJobs, kFull, kPaused, kExhausted};
  constexpr std::string_view kLetters = ".LOG";  // no shortage, the limit, the own disk, the group's disks
  std::string letters;
  for (const DiskStage group : kStages) {
    if (group != kAmple) letters += ' ';
    for (const DiskStage own : kStages) letters += kLetters.at(static_cast<size_t>(judge_room(work, {own, group, over_limit})));
  }
  return letters;
}

TEST(JudgeRoom, EachKindOfWorkStopsAtItsStage) {
  const std::vector<std::tuple<DiskWork, bool, std::string>> cases{
      {DiskWork::kJobRows, true, ".OOOO .OOOO GOOOO GOOOO GOOOO"},
      {DiskWork::kGrowingWrite, true, "..OOO ..OOO GGOOO GGOOO GGOOO"},
      {DiskWork::kOtherWrite, false, "..OOO ..OOO GGOOO GGOOO GGOOO"},
      {DiskWork::kPreparation, false, "...OO ...OO ...OO GGGOO GGGOO"},
      {DiskWork::kJournalEntry, false, "...OO ...OO ...OO ...OO GGGOO"},
      {DiskWork::kAppend, false, "...OO ...OO ....O ....O ....O"},
      {DiskWork::kFreeingWrite, false, "....O ....O ....O ....O GGGGO"}};
  for (const auto& [work, obeys_limit, expected] : cases) {
    SCOPED_TRACE(static_cast<int>(work));
    EXPECT_EQ(shortages_of(work, false), expected);
    EXPECT_EQ(shortages_of(work, true), obeys_limit ? "LLLLL LLLLL LLLLL LLLLL LLLLL" : expected);
  }
}

}  // namespace
}  // namespace stator::cluster
