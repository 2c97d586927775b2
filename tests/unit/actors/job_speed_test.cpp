// The rate, the remaining time and the limit that GET /jobs reports, with a clock that the test moves.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/runtime/job_board.h"

namespace stator::actors {
namespace {

struct JobSpeed : testing::Test {
  JobSpeed() {
    board.describe("backup", {.kind = "backup", .unit = "items"}, "tester");
    board.set_state("backup", JobState::kRunning);
  }
  std::string work(int seconds, uint64_t rate, bool budget_limits = false) {
    for (int i = 0; i < seconds; ++i) {
      board.add_progress("backup", rate);
      board.sample(now += std::chrono::seconds(1), budget_limits);
    }
    return board.json(model::NodeId(1), now, 0);
  }
  JobBoard board;
  JobTime now;
};

TEST_F(JobSpeed, CountsOnlyRecentWork) {
  work(5, 0);
  board.set_progress("backup", 5000, 6000);
  EXPECT_THAT(work(2, 100), testing::HasSubstr(R"("items_per_second":100,"remaining_seconds":8,)"));
  EXPECT_THAT(work(10, 10), testing::HasSubstr(R"("items_per_second":10,"remaining_seconds":70,)"));
  EXPECT_THAT(work(10, 0), testing::HasSubstr(R"("items_per_second":0,"remaining_seconds":null,)"));
  EXPECT_THAT(work(10, 100), testing::HasSubstr(R"("done":6300,"total":null,)"));
}

TEST_F(JobSpeed, NamesTheLimit) {
  EXPECT_THAT(work(1, 1), testing::HasSubstr(R"("limited_by":"machine")"));
  EXPECT_THAT(work(1, 1, true), testing::HasSubstr(R"("limited_by":"clients")"));
  board.set_pacing("backup", JobPacing::kNone);
  EXPECT_THAT(work(1, 1, true), testing::HasSubstr(R"("limited_by":"machine")"));
  board.set_pacing("backup", JobPacing::kOwnRate);
  board.set_state("backup", JobState::kRetrying);
  EXPECT_THAT(work(1, 1, true), testing::HasSubstr(R"("limited_by":"own_rate")"));
  EXPECT_THAT(work(10, 0), testing::HasSubstr(R"("limited_by":null)"));
  board.set_state("backup", JobState::kQueued);
  EXPECT_THAT(work(1, 0), testing::HasSubstr(R"("limited_by":"slots")"));
}

}  // namespace
}  // namespace stator::actors
