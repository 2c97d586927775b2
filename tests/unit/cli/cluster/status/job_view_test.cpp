// The jobs in `stator cluster status`.
#include "cli/cluster/status/job_view.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace stator::cli {
namespace {

TEST(JobViews, ShowRateRemainingTimeAndLimit) {
  const auto jobs = read_job_views(R"({"node":2,"jobs":[{"kind":"index_build","table":"Music","state":"running",
      "items_per_second":900,"remaining_seconds":600,"limited_by":"clients"}]})");
  EXPECT_THAT(job_views_text(jobs), testing::ContainsRegex("index_build +Music +2 +running +900 +10 min +clients' latency"));
}

TEST(JobViews, IgnoreEarlierReleasesAndInvalidResponses) {
  for (const char* json : {R"({"node":1,"jobs":[{"kind":"backup","state":"running"}]})", "{}", "not found"})
    EXPECT_EQ(job_views_text(read_job_views(json)), "") << json;
}

}  // namespace
}  // namespace stator::cli
