// Goal: what happens at a locked item: what a consistent get returns, who waits for how long, and who goes first afterwards.
// All items lie in one partition, which also stands in for the homes.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "cluster/transactions/locked_read.h"
#include "cluster/transactions/transaction.h"
#include "cluster/transactions/transaction_steps.h"
#include "tests/unit/cluster/carrier.h"
#include "tests/unit/cluster/transactions/stored_rows.h"

namespace stator::cluster {
namespace {

class LockRules : public testing::Test {
 protected:
  using Phase = api::TransactionPhase;
  using Names = std::shared_ptr<const api::TransactionNames>;

  LockRules() { restart(); }

  void restart() {
    partition_.start();
    partition_.replica->write_version(kLogFormatVersion);
    partition_.lead();
  }

  // A transaction with a lower number is older.
  static Names transaction(uint8_t number, const std::string& home = "home", uint8_t attempt = 0) {
    auto names = std::make_shared<api::TransactionNames>();
    names->transaction.fill(number);
    names->call = names->attempt = names->transaction;
    names->attempt[0] = 0;
    names->attempt[1] = attempt;
    names->begun = {kNow + number};
    names->home_table = "Tab";
    names->home_key = key_of(home);
    return names;
  }

  Token submit(const std::shared_ptr<const api::TransactionStepRequest>& step, std::vector<std::string> keys) {
    const Token token = partition_.submit({0, step_action(step, rows_of_step(*step, std::move(keys)))});
    partition_.take();
    while (!partition_.loads.empty()) partition_.load_one();
    if (!has_slow_disk_) partition_.settle();
    return token;
  }
  // Applies one kind of action to all the items. An update adds 1.
  Token act(Phase phase, const Names& names, const std::vector<std::string>& items, std::vector<LockName> locks = {},
            const std::string& kind = "Update", std::string_view more = {}) {
    std::string actions;
    std::vector<std::string> keys;
    std::vector<uint32_t> members;
    for (const std::string& item : items) {
      const std::string_view update = R"(,"UpdateExpression":"ADD n :n","ExpressionAttributeValues":{":n":{"N":"1"}})";
      actions.append(keys.empty() ? "{\"" : ",{\"").append(kind).append("\":");
      actions.append(remove(item, std::string(kind == "Update" ? update : "").append(more))).append("}");
      members.push_back(static_cast<uint32_t>(keys.size()));
      keys.push_back(key_of(item));
    }
    const auto request =
        request_of(kind == "Get" ? "TransactGetItems" : "TransactWriteItems", R"({"TransactItems":[)" + actions + "]}");
    const auto& parts = static_cast<const api::BatchOperation&>(*request->operation).parts(*request);
    const auto step = step_of_actions({phase, 0, std::move(locks), names->attempt}, names, parts, members);
    step->handles_conflicts = !has_older_coordinator_;
    return submit(step, std::move(keys));
  }
  Token about(Phase phase, const Names& names, const LockName& item) {
    return submit(api::new_step(phase, names, {item}), {item.key});
  }

  StepNote note(Token token) const {
    return decode_step_note(std::get<api::BatchAnswer>(*partition_.answers.at(token)).note)
        .value_or(StepNote{StepState::kMismatch});
  }
  LockName lock(const Names& names, const std::string& item, const std::string& kind = "Update", std::string_view more = {}) {
    return note(act(Phase::kLock, names, {item}, {}, kind, more)).locks.at(0);
  }
  Token write(std::string_view operation, const std::string& json) {
    const Token token = partition_.submit(operation, json);
    partition_.settle();
    return token;
  }
  void pass(uint64_t micros) {
    partition_.replica->end_waits(partition_.now += micros);
    partition_.settle();
  }

  LockedRead begin_get(const std::string& item) const {
    LockedRead read;
    EXPECT_TRUE(read.find_lock(test_table(), key_of(item), StoredRows(partition_.rows).lock_rows()).ok());
    return read;
  }
  void send_step(LockedRead& read) {
    const LockedRead::Step step = read.steps().at(0);
    EXPECT_TRUE(read.on_responses({partition_.answers.at(about(step.phase, step.names, step.items.at(0)))}).ok());
  }
  // The counter that the read returns.
  std::string end_get(LockedRead& read, const std::string& item) {
    while (!read.steps().empty()) send_step(read);
    const api::StoredItemPtr found = StoredRows(partition_.rows).item(key_of(item));
    return found ? found->item.find("n")->as_n()->to_string() : "absent";
  }
  std::string get(const std::string& item) {
    LockedRead read = begin_get(item);
    return end_get(read, item);
  }
  bool may_be_locked(const std::string& item) const {
    const Locks& locks = static_cast<const ItemMachine&>(partition_.replica->machine()).locks();
    return (locks.filter() & Locks::filter_bit(key_of(item))) != 0;
  }

  Carrier partition_;
  bool has_slow_disk_ = false;  // steps are evaluated, but not synced
  bool has_older_coordinator_ = false;
  const Names first_ = transaction(1);
};

TEST_F(LockRules, AGetCommitsALockFromItsDecisionOnAndAbortsNothing) {
  write("UpdateItem", add_one("gone"));
  const std::vector locks{lock(first_, "a"), lock(first_, "gone", "Delete")};
  const size_t entries = partition_.log.size();
  EXPECT_EQ(get("a"), "absent");
  EXPECT_EQ(get("gone"), "1");
  EXPECT_EQ(partition_.log.size(), entries);
  EXPECT_EQ(note(act(Phase::kDecide, first_, {"home"}, locks)).state, StepState::kDone);
  lock(transaction(2, "other"), "home");  // the inquiry does not wait there
  EXPECT_EQ(get("a"), "1");
  EXPECT_EQ(get("gone"), "absent");
}

TEST_F(LockRules, AGetIgnoresALateCopyOfALock) {
  const LockName real = lock(first_, "a");
  act(Phase::kDecide, first_, {"home"}, {real});
  LockedRead early = begin_get("a");
  send_step(early);
  about(Phase::kCommit, first_, real);
  lock(first_, "a");
  EXPECT_EQ(get("a"), "1");
  EXPECT_EQ(end_get(early, "a"), "1");
}

TEST_F(LockRules, AGetIsConfirmedAgainIfTheHomeHasForgottenTheLock) {
  const LockName held = lock(first_, "a");
  LockedRead undecided = begin_get("a");
  LockedRead finished = undecided;
  LockedRead dropped = undecided;
  send_step(undecided);
  EXPECT_FALSE(undecided.needs_confirmation());
  act(Phase::kDecide, first_, {"home"}, {held});
  about(Phase::kCommit, first_, held);
  about(Phase::kFinish, first_, first_->home());
  send_step(finished);
  EXPECT_TRUE(finished.needs_confirmation());
  EXPECT_EQ(end_get(finished, "a"), "1");
  EXPECT_TRUE(dropped.on_responses({api::resource_not_found()}).ok());
  EXPECT_TRUE(dropped.needs_confirmation());
}

TEST_F(LockRules, AGetFailsUnlessItLearnsTheOutcomeAndItsCommitIsDone) {
  const LockName held = lock(first_, "a");
  EXPECT_FALSE(begin_get("a").on_responses({api::service_unavailable("silent", 0)}).ok());
  act(Phase::kDecide, first_, {"home"}, {held});
  LockedRead decided = begin_get("a");
  send_step(decided);
  EXPECT_EQ(decided.steps().at(0).phase, Phase::kCommit);
  EXPECT_FALSE(decided.on_responses({api::service_unavailable("silent", 0)}).ok());
}

TEST_F(LockRules, AGetThatHasFailedAsksOnlyAboutTheLocksThatItMetAndThatRemain) {
  const LockName held = lock(first_, "a");
  const LockedRead read = begin_get("a");
  const auto remaining = [&] { return read.remaining(test_table(), StoredRows(partition_.rows).lock_rows())->steps().size(); };
  EXPECT_EQ(remaining(), 1U);
  about(Phase::kCancel, first_, held);
  lock(transaction(2), "a");
  EXPECT_EQ(remaining(), 0U);
}

TEST_F(LockRules, ADeletedHomeStillRespondsToAGet) {
  act(Phase::kDecide, first_, {"home"}, {lock(first_, "a")});
  model::Table deleted = test_table(2);
  deleted.deleted = {kNow};
  partition_.replica->configure(deleted, partition_.now);
  partition_.settle();
  EXPECT_EQ(get("a"), "1");
}

TEST_F(LockRules, AGetAsksNothingAboutACheck) {
  lock(first_, "a", "ConditionCheck", kIfAbsent);
  EXPECT_TRUE(begin_get("a").steps().empty());
}

TEST_F(LockRules, TheFilterHasALockUntilTheStoreHasItsCommit) {
  EXPECT_FALSE(may_be_locked("a"));
  const LockName held = lock(first_, "a");
  restart();
  EXPECT_TRUE(may_be_locked("a"));
  partition_.submit("UpdateItem", add_one("b"));
  partition_.submit({0, step_action(api::new_step(Phase::kCommit, first_, {held}), {held.key})});
  partition_.take();
  while (!partition_.loads.empty()) {
    partition_.load_one();
    partition_.sync();
  }
  ASSERT_EQ(partition_.applies.size(), 2U);
  partition_.apply_one();
  EXPECT_TRUE(may_be_locked("a"));
  partition_.apply_one();
  EXPECT_FALSE(may_be_locked("a"));
}

TEST_F(LockRules, TheFilterHasALockUntilTheStoreHasItsSplit) {
  Locks locks;
  for (const char* key : {"a", "z"}) locks.apply({model::RowKind::kLock, key, encode_lock(key, {})}, 1);
  locks.apply({model::RowKind::kLock, "a", std::nullopt}, 2);
  locks.cut("m", 3);
  locks.stored(2);
  EXPECT_NE(locks.filter() & Locks::filter_bit("z"), 0U);
  locks.stored(3);
  EXPECT_EQ(locks.filter(), 0U);
}

TEST_F(LockRules, ARepeatedLockIsAcknowledgedOnlyOnceItIsApplied) {
  has_slow_disk_ = true;
  act(Phase::kLock, first_, {"a"});
  const Token copy = act(Phase::kLock, first_, {"a"});
  EXPECT_FALSE(partition_.answered(copy));
  partition_.settle();
  EXPECT_EQ(note(copy).state, StepState::kDone);
}

TEST_F(LockRules, WaitersWithoutALockGoFirstAndThenTheOldestLock) {
  const LockName held = lock(transaction(9), "a");
  const Token younger = act(Phase::kLock, transaction(3), {"a"});
  const Token one = write("UpdateItem", add_one("a"));
  const Token older = act(Phase::kLock, transaction(2), {"a"});
  const Token decision = act(Phase::kDecide, transaction(4, "a"), {"a"}, {{"Other", key_of("b"), {kNow}}});
  const Token read = act(Phase::kRead, transaction(5), {"a"}, {}, "Get");
  const Token three = write("UpdateItem", add_one("a"));
  about(Phase::kCancel, transaction(9), held);
  EXPECT_EQ(partition_.answer(one), R"(ok k={"S":"a"} n={"N":"1"})");
  EXPECT_EQ(partition_.answer(three), R"(ok k={"S":"a"} n={"N":"3"})");
  for (const Token token : {decision, read, older}) EXPECT_EQ(note(token).state, StepState::kDone);
  EXPECT_FALSE(partition_.answered(younger));
}

TEST_F(LockRules, ASingleWriteWaitsForTwoSeconds) {
  lock(first_, "a");
  const Token token = write("UpdateItem", add_one("a"));
  pass(2 * kSecond - 1);
  EXPECT_FALSE(partition_.answered(token));
  pass(1);
  EXPECT_EQ(partition_.answer(token), "TransactionConflictException");
}

TEST_F(LockRules, AWaitEndsWhenTheClockIsSetBack) {
  lock(first_, "a");
  const Token token = write("UpdateItem", add_one("a"));
  partition_.now -= 3600 * kSecond;
  pass(0);
  EXPECT_EQ(partition_.answer(token), "TransactionConflictException");
}

TEST_F(LockRules, AClockThatWasAheadRefusesNoTransaction) {
  partition_.now += 3600 * kSecond;
  write("UpdateItem", add_one("a"));
  EXPECT_EQ(partition_.answer(act(Phase::kLock, first_, {"a"})), "ServiceUnavailable");
  partition_.now -= 3600 * kSecond;
  EXPECT_EQ(note(act(Phase::kDecide, first_, {"home"}, {lock(first_, "a")})).state, StepState::kDone);
}

TEST_F(LockRules, TheYoungerTransactionGivesUpFirst) {
  lock(transaction(2), "a");
  const Token older = act(Phase::kLock, first_, {"a"});
  const Token younger = act(Phase::kLock, transaction(3), {"a"});
  const Token read = act(Phase::kRead, transaction(4), {"a"}, {}, "Get");
  pass(kLockWaitShortMicros);
  EXPECT_EQ(note(younger).state, StepState::kRefused);
  EXPECT_FALSE(partition_.answered(older) || partition_.answered(read));
  pass(kLockWaitLongMicros);
  EXPECT_EQ(note(older).state, StepState::kRefused);
}

TEST_F(LockRules, ADeadlockOfTwoEndsAtOnce) {
  const Names older = transaction(1, "a");
  const Names younger = transaction(2, "b");
  const LockName on_b = lock(older, "b");
  const LockName on_a = lock(younger, "a");
  const Token winner = act(Phase::kDecide, older, {"a"}, {on_b});
  EXPECT_EQ(note(act(Phase::kDecide, younger, {"b"}, {on_a})).state, StepState::kRefused);
  about(Phase::kCancel, younger, on_a);
  EXPECT_EQ(note(winner).state, StepState::kDone);
}

// Younger transactions would otherwise keep one of the two items locked at all times.
TEST_F(LockRules, ATransactionOfSeveralItemsDoesNotStarve) {
  const LockName on_a = lock(transaction(2), "a");
  const Token both = act(Phase::kDecide, transaction(3, "a"), {"a", "b"});
  const Token younger = act(Phase::kLock, transaction(4), {"b"});
  EXPECT_FALSE(partition_.answered(younger));
  about(Phase::kCancel, transaction(2), on_a);
  EXPECT_EQ(note(both).state, StepState::kDone);
  EXPECT_EQ(note(younger).state, StepState::kDone);
}

TEST_F(LockRules, AWaitingTransactionHoldsUpNoOlderOneAndNoOtherForLong) {
  lock(transaction(2), "a");
  act(Phase::kDecide, transaction(3, "a"), {"a", "b", "c"});
  EXPECT_EQ(note(act(Phase::kLock, first_, {"b"})).state, StepState::kDone);
  const Token younger = act(Phase::kLock, transaction(4), {"c"});
  pass(kLockYieldMicros);
  EXPECT_EQ(note(younger).state, StepState::kDone);
}

TEST_F(LockRules, TheJudgePassesALockedItemButNoOther) {
  write("UpdateItem", add_one("a"));
  write("UpdateItem", add_one("b"));
  lock(first_, "a", "Delete");
  EXPECT_EQ(note(act(Phase::kJudge, transaction(2, "a"), {"a"}, {}, "Update", kIfAbsent)).state, StepState::kDone);
  EXPECT_EQ(note(act(Phase::kJudge, transaction(2, "a"), {"a", "b"}, {}, "Update", kIfAbsent)).state, StepState::kRefused);
}

TEST_F(LockRules, TheJudgeReportsTheConflictThatItPasses) {
  lock(first_, "a");
  const Token judged = act(Phase::kJudge, transaction(2, "a"), {"a"});
  EXPECT_EQ(note(judged).state, StepState::kDone);
  const auto& part = std::get<api::BatchAnswer>(*partition_.answers.at(judged)).parts.at(0);
  ASSERT_TRUE(std::holds_alternative<api::Error>(part));
  EXPECT_EQ(std::get<api::Error>(part).code, api::ErrorCode::kTransactionConflict);
}

TEST_F(LockRules, ACoordinatorThatDoesNotRetryWaitsForAnOlderTransaction) {
  const LockName held = lock(first_, "a");
  has_older_coordinator_ = true;
  const Token judged = act(Phase::kJudge, transaction(2, "a"), {"a"});
  const Token locked = act(Phase::kLock, transaction(3), {"a"});
  pass(kLockWaitLongMicros - 1);
  EXPECT_FALSE(partition_.answered(judged) || partition_.answered(locked));
  about(Phase::kCancel, first_, held);
  for (const Token token : {judged, locked}) EXPECT_EQ(note(token).state, StepState::kDone);
}

TEST_F(LockRules, RetriesAtAStuckLockDoNotUseUpAToken) {
  const LockName stuck = lock(first_, "a");
  const LockName elsewhere{"Other", key_of("b"), {kNow}};
  for (uint8_t attempt = 1; attempt <= kGivenUpMax; ++attempt) {
    if (note(act(Phase::kJudge, transaction(2, "a", attempt), {"a"})).state != StepState::kDone) continue;
    act(Phase::kDecide, transaction(2, "a", attempt), {"a"}, {elsewhere});
    pass(kLockWaitShortMicros);
  }
  about(Phase::kCancel, first_, stuck);
  EXPECT_EQ(note(act(Phase::kDecide, transaction(2, "a"), {"a"}, {elsewhere})).state, StepState::kDone);
}

TEST_F(LockRules, ARecordStaysIfItHasChangedSinceItWasFoundOld) {
  about(Phase::kGiveUp, transaction(1, "home", 2), first_->home());
  const model::Stamp old = partition_.state.stamp;
  act(Phase::kDecide, first_, {"home"});
  about(Phase::kForget, names_of_send({.locks = {}, .decided = old}, *first_), first_->home());
  restart();
  EXPECT_EQ(note(act(Phase::kDecide, transaction(1, "home", 1), {"home"})).state, StepState::kDecided);
  EXPECT_EQ(get("home"), "1");
}

}  // namespace
}  // namespace stator::cluster
