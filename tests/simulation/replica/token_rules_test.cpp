// Goal: a token names one transaction, and an error never hides an earlier request that may still commit. Real coordinators run
// against one partition, which stands in for all homes and for the table of tokens, and each step can be held up.
#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/write_outcome.h"
#include "cluster/transactions/token_claims.h"
#include "cluster/transactions/transaction.h"
#include "cluster/transactions/transaction_steps.h"
#include "tests/unit/cluster/carrier.h"

namespace stator::cluster {
namespace {

class TokenRules : public testing::Test {
 protected:
  using Phase = api::TransactionPhase;

  // A request that puts one item, with the coordinator that has it.
  struct Call {
    std::string item;
    std::vector<api::RequestPtr> parts;
    api::TransactionNames names;
    RequestToken token;
    std::optional<TransactionAttempt> attempt = {};
    std::deque<TransactionSend> sends = {};
  };

  TokenRules() {
    partition_.start();
    partition_.replica->write_version(kLogFormatVersion);
    partition_.lead();
  }

  Call request(const std::string& item, std::string_view condition = {}) {
    const auto parsed = request_of("TransactWriteItems", R"({"TransactItems":[{"Put":)" + put(item, "x", condition) + "}]}");
    Call call{item, static_cast<const api::BatchOperation&>(*parsed->operation).parts(*parsed), {}, {}};
    call.names.transaction.fill(1);
    call.names.call.fill(++ids_);
    call.names.begun = {partition_.now};
    call.names.home_table = "Tab";
    call.names.home_key = key_of(item);
    call.names.home_id = model::TableId(7);
    call.token.digest.fill(static_cast<uint8_t>(item.front()));
    call.token.place = {"Tab", token_key(call.names.transaction)};
    begin_attempt(call);
    return call;
  }

  void begin_attempt(Call& call) {
    if (call.attempt) call.token = call.attempt->token().value_or(RequestToken{});
    call.names.attempt.fill(++ids_);
    auto& attempt =
        call.attempt.emplace(std::make_shared<const api::TransactionNames>(call.names), std::vector{call.names.home()},
                             std::vector<std::vector<uint32_t>>{{0}}, false, false, call.token);
    for (TransactionSend& send : attempt.begin()) call.sends.push_back(std::move(send));
  }

  Token submit(const Call& call) {
    const TransactionSend& send = call.sends.front();
    const bool decides = send.phase == Phase::kDecide || send.phase == Phase::kJudge;
    const auto names = names_of_send(send, call.names);
    const auto step = decides ? step_of_actions(send, names, call.parts, {0}) : step_of_items(send, names, send.locks);
    return partition_.submit({0, step_action(step, rows_of_step(*step, {decides ? key_of(call.item) : send.locks.at(0).key}))});
  }

  void respond(Call& call, api::Result<api::Answer> response) {
    const TransactionSend sent = call.sends.front();
    call.sends.pop_front();
    if (!call.attempt) return;
    for (TransactionSend& send : call.attempt->on_reply(sent, std::move(response))) call.sends.push_back(std::move(send));
    if (call.attempt->end() == TransactionEnd::kAgain) begin_attempt(call);
  }

  void step(Call& call) {
    const Token token = submit(call);
    partition_.settle();
    respond(call, partition_.answers.at(token));
  }

  std::string finish(Call& call) {
    while (!call.sends.empty()) step(call);
    if (!call.attempt) return "no attempt";
    const auto response = call.attempt->take_answer();
    if (response.ok()) return call.attempt->end() == TransactionEnd::kRefused ? "cancelled" : "done";
    return std::string(api::error_shape(response.error().code).name) + (api::is_inconclusive(response.error()) ? "?" : "");
  }
  std::string run(const std::string& item, std::string_view condition = {}) {
    Call call = request(item, condition);
    return finish(call);
  }
  void write(std::string_view operation, const std::string& json) {
    partition_.submit(operation, json);
    partition_.settle();
  }

  Carrier partition_;
  uint8_t ids_ = 0;
};

TEST_F(TokenRules, AUsedTokenIsRefusedAtAnotherHomeAlsoAfterARestart) {
  EXPECT_EQ(run("a"), "done");
  partition_.start();
  partition_.replica->write_version(kLogFormatVersion);
  partition_.lead();
  EXPECT_EQ(run("b"), "IdempotentParameterMismatchException");
  EXPECT_EQ(partition_.item("b"), "absent");
  EXPECT_EQ(run("a"), "done");
}

TEST_F(TokenRules, CancellationsFreeATokenHoweverManyThereAre) {
  write("PutItem", put("a", "there"));
  write("PutItem", put("b", "there"));
  for (size_t i = 0; i < kGivenUpMax; ++i) {
    for (const char* item : {"a", "a", "b"}) ASSERT_EQ(run(item, kIfAbsent), "cancelled");
  }
  EXPECT_EQ(run("a"), "done");
}

TEST_F(TokenRules, ARequestThatHasLostItsTokenIsNotDecided) {
  Call slow = request("a");
  step(slow);
  EXPECT_EQ(run("b"), "done");
  EXPECT_EQ(finish(slow), "TransactionInProgressException");
  EXPECT_EQ(partition_.item("a"), "absent");
}

TEST_F(TokenRules, AClaimThatWasRenewedIsRevokedAgain) {
  Call first = request("a");
  step(first);
  Call other = request("b");
  step(other);
  step(other);
  EXPECT_EQ(run("a"), "done");
  EXPECT_EQ(finish(other), "IdempotentParameterMismatchException");
}

TEST_F(TokenRules, TheFirstRequestDoesNotCommitAfterItsRetryWasCancelled) {
  write("PutItem", put("a", "there"));
  Call first = request("a", kIfAbsent);
  step(first);
  EXPECT_EQ(run("a", kIfAbsent), "cancelled");
  write("DeleteItem", remove("a"));
  EXPECT_EQ(finish(first), "TransactionInProgressException");
  EXPECT_EQ(partition_.item("a"), "absent");
}

TEST_F(TokenRules, NorDoesOneWhoseClaimWasHeldUp) {
  write("PutItem", put("a", "there"));
  Call first = request("a", kIfAbsent);
  partition_.now += kSecond;
  EXPECT_EQ(run("a", kIfAbsent), "cancelled");
  write("DeleteItem", remove("a"));
  EXPECT_EQ(finish(first), "TransactionInProgressException");
}

TEST_F(TokenRules, ARetryIsInProgressUnlessTheFirstRequestIsStopped) {
  write("PutItem", put("a", "there"));
  Call first = request("a", kIfAbsent);
  step(first);
  Call retry = request("a", kIfAbsent);
  step(retry);
  step(retry);
  respond(retry, api::internal_error("no response"));
  EXPECT_EQ(finish(retry), "TransactionInProgressException");
}

TEST_F(TokenRules, ARetryThatIsRefusedForTheMomentLearnsOfTheFirstRequest) {
  EXPECT_EQ(run("a"), "done");
  Call retry = request("a");
  step(retry);
  respond(retry, api::service_unavailable("busy", 0));
  EXPECT_EQ(finish(retry), "done");
}

TEST_F(TokenRules, ATemporaryErrorIsConclusiveOnlyAfterTheClaim) {
  Call unclaimed = request("a");
  respond(unclaimed, api::service_unavailable("busy", 0));
  step(unclaimed);
  respond(unclaimed, api::service_unavailable("busy", 0));
  EXPECT_EQ(finish(unclaimed), "ServiceUnavailable?");
  for (int i = 0; i < 2; ++i) {
    Call claimed = request("a");
    step(claimed);
    respond(claimed, api::service_unavailable("full", 0));
    EXPECT_EQ(finish(claimed), "ServiceUnavailable");
  }
  EXPECT_EQ(run("a"), "done");
}

TEST_F(TokenRules, ARefusedClaimIsRepeatedOnlyForATransactionThatItsHomeAccepts) {
  const auto on_full_disk = [this](const std::string& item, std::string_view condition = {}) {
    Call call = request(item, condition);
    respond(call, api::service_unavailable("full", 0));
    step(call);
    return call;
  };
  write("PutItem", put("b", "there"));
  Call refused = on_full_disk("b", kIfAbsent);
  EXPECT_TRUE(refused.sends.empty());
  EXPECT_EQ(finish(refused), "ServiceUnavailable?");
  Call accepted = on_full_disk("a");
  EXPECT_TRUE(accepted.sends.at(0).repeated);
  EXPECT_EQ(finish(accepted), "done");
  Call repetition = on_full_disk("a");
  EXPECT_TRUE(repetition.sends.empty());
  EXPECT_EQ(finish(repetition), "done");
}

TEST_F(TokenRules, AHomeThatIsGoneKeepsItsTokenForTenMinutesUnlessItWasReset) {
  EXPECT_EQ(run("a"), "done");
  const auto reuse = [this](model::TableId oldest_table) {
    Call call = request("b");
    call.token.oldest_table = oldest_table;
    call.attempt.reset();
    call.sends.clear();
    begin_attempt(call);
    step(call);
    if (call.sends.front().phase == Phase::kGiveUp) respond(call, api::resource_not_found());
    return call;
  };
  Call early = reuse({});
  EXPECT_EQ(finish(early), "IdempotentParameterMismatchException");
  EXPECT_EQ(reuse(model::TableId(8)).sends.at(0).phase, Phase::kClaim);
  partition_.now += kTransactionRecordMicros + kSecond;
  Call late = reuse({});
  EXPECT_EQ(finish(late), "done");
}

TEST_F(TokenRules, ACancelledTokenStaysFreeWhenItsHomeIsGone) {
  write("PutItem", put("a", "there"));
  EXPECT_EQ(run("a", kIfAbsent), "cancelled");
  Call call = request("b");
  step(call);
  respond(call, api::resource_not_found());
  EXPECT_EQ(finish(call), "done");
}

TEST_F(TokenRules, AClockThatWasSetBackOrdersNoRequests) {
  write("PutItem", put("a", "there"));
  partition_.now += 3600 * kSecond;
  EXPECT_EQ(run("a", kIfAbsent), "cancelled");
  partition_.now -= 3600 * kSecond;
  EXPECT_EQ(run("b"), "done");
}

TEST_F(TokenRules, OnlyASingleProcessGrantsAClaimBeforeItsSync) {
  for (const bool shares_log : {false, true}) {
    partition_.config.shares_log = shares_log;
    partition_.start();
    partition_.replica->write_version(kLogFormatVersion);
    partition_.lead();
    const Token token = submit(request("a"));
    partition_.take();
    while (!partition_.loads.empty()) partition_.load_one();
    EXPECT_EQ(partition_.persists.size(), 1U);
    EXPECT_EQ(partition_.answered(token), shares_log);
  }
}

}  // namespace
}  // namespace stator::cluster
