// Goal: a temporary refusal of a repeated write is conclusive only if no earlier attempt was made, and then none is made later.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "api/write_outcome.h"
#include "tests/unit/cluster/carrier.h"

namespace stator::cluster {
namespace {

class RepeatedWrites : public testing::Test {
 protected:
  RepeatedWrites() {
    partition_.start();
    partition_.replica->write_version(kLogFormatVersion);
    partition_.lead();
  }

  std::string send(uint8_t attempt, bool throttled) {
    Command command = item_command(0, "UpdateItem", add_one("a"));
    command.id = RequestId{1};
    command.attempt = attempt;
    command.repeated = attempt != 1;
    if (throttled) command.refusal = std::make_shared<const api::Error>(api::throughput_exceeded("slow down").error);
    const Token token = partition_.submit(std::move(command));
    partition_.settle();
    const api::Result<api::Answer>& response = partition_.answers.at(token);
    if (response.ok()) return "done";
    return api::is_inconclusive(response.error()) ? "inconclusive" : "refused";
  }

  Carrier partition_;
};

TEST_F(RepeatedWrites, ARefusalDoesNotHideAnEarlierAttempt) {
  EXPECT_EQ(send(1, false), "done");
  EXPECT_EQ(send(2, true), "done");
}

TEST_F(RepeatedWrites, AnAttemptThatWasHeldUpIsRefusedLikeTheOneThatOvertookIt) {
  EXPECT_EQ(send(3, true), "refused");
  for (uint8_t attempt = 1; attempt <= 3; ++attempt) EXPECT_EQ(send(attempt, false), "refused");
  EXPECT_EQ(partition_.item("a"), "absent");
  EXPECT_EQ(send(4, false), "done");
}

TEST_F(RepeatedWrites, AClientThatDoesNotNumberItsAttemptsIsNotHeldUp) {
  EXPECT_EQ(send(0, true), "refused");
  EXPECT_EQ(send(0, false), "done");
}

}  // namespace
}  // namespace stator::cluster
