// Which requests are repeated, and at which node.
#include "client/retry_policy.h"

#include <gtest/gtest.h>

#include "client/remote_server.h"

namespace stator::client {
namespace {

ErrorKind kind_of_error(const char* operation, int status, const char* type) {
  return classify_error(operation, {.type = type, .message = "", .status = status});
}

TEST(RetryPolicy, ClassifiesErrors) {
  EXPECT_EQ(kind_of_error("Scan", 400, "ThrottlingException"), ErrorKind::kRejected);
  EXPECT_EQ(kind_of_error("GetRecords", 400, "LimitExceededException"), ErrorKind::kRejected);
  EXPECT_EQ(kind_of_error("CreateTable", 400, "LimitExceededException"), ErrorKind::kPermanent);
  EXPECT_EQ(kind_of_error("BeginLoad", 501, "UnknownError"), ErrorKind::kPermanent);
  for (const int status : {0, 408, 500, 504}) EXPECT_EQ(kind_of_error("PutItem", status, ""), ErrorKind::kUnknownOutcome);
}

TEST(RetryPolicy, RepeatsAnUnknownOutcomeOnlyIfAllowedAndNotCancelled) {
  EXPECT_FALSE(RetryPolicy(Retries::kRejected).wait(ErrorKind::kUnknownOutcome, ""));
  std::stop_source stop;
  RetryPolicy bulk(Retries::kBulk, stop.get_token());
  EXPECT_TRUE(bulk.wait(ErrorKind::kUnknownOutcome, ""));
  stop.request_stop();
  EXPECT_FALSE(bulk.wait(ErrorKind::kUnknownOutcome, ""));
}

TEST(ServerHealth, PassesOverASilentNodeWhileTheOthersFailQuickly) {
  const auto at = [](int seconds) { return ServerHealth::Clock::time_point(std::chrono::seconds(seconds)); };
  ServerHealth health;
  for (int connection = 0; connection < 2; ++connection) health.leave(0, 3, at(0), at(60));
  EXPECT_EQ(health.current(3), 1U);
  for (int now = 61; now < 70; ++now) {
    health.leave(health.current(3), 3, at(now - 2), at(now));
    EXPECT_NE(health.current(3), 0U);
  }
  health.leave(1, 3, at(130), at(130));
  health.leave(2, 3, at(130), at(130));
  EXPECT_EQ(health.current(3), 0U);
}

}  // namespace
}  // namespace stator::client
