// Goal: a Scan asks a bounded number of partitions ahead, and uses only the results that it would have got in turn.
#include <gtest/gtest.h>

#include "tests/unit/actors/router_testing.h"

namespace stator::actors::router_testing {
namespace {

// The second partition ends the page, so any further call was made without waiting for it.
TEST_F(RouterTest, AScanAsksAheadOnlyThePartitionsThatAreLikelyToFit) {
  router_->publish(routes_of(7, AttributeType::kS, 64));
  for (const auto& [limit, calls] : {std::pair{5, 2U}, {20, 5U}, {1000, 34U}}) {
    asked_.clear();
    answer_ = [](size_t turn) -> AnyAnswer {
      if (turn == 3) return api::internal_error("The page does not reach this partition");
      api::PageAnswer page;
      page.scanned_count = 3;
      page.stopped = turn == 2;
      return api::Answer(std::move(page));
    };
    const AnyAnswer answer =
        execute("Scan", R"({"TableName":"Tab","ConsistentRead":true,"Limit":)" + std::to_string(limit) + "}");
    ASSERT_EQ(cluster::text_of(answer), "ok");
    EXPECT_EQ(std::get<api::PageAnswer>(*answer).scanned_count, 6U);
    EXPECT_EQ(asked_.size(), calls);
  }
}

TEST_F(RouterTest, APartAheadThatFailsOrStopsIsReadAgainInItsTurn) {
  router_->publish(routes_of(7, AttributeType::kS, 8));
  answer_ = [](size_t turn) -> AnyAnswer {
    if (turn == 4) return api::service_unavailable("There is too much to do", 50);
    api::PageAnswer page;
    page.count = 1;
    page.stopped = turn == 6;
    return api::Answer(std::move(page));
  };
  const AnyAnswer answer = execute("Scan", R"({"TableName":"Tab","ConsistentRead":true})");
  ASSERT_EQ(cluster::text_of(answer), "ok");
  EXPECT_EQ(std::get<api::PageAnswer>(*answer).count, 8U);
  ASSERT_EQ(asked_.size(), 10U);
  EXPECT_EQ(std::vector(asked_.begin() + 8, asked_.end()), (std::vector{PartitionId(10), PartitionId(12)}));
}

}  // namespace
}  // namespace stator::actors::router_testing
