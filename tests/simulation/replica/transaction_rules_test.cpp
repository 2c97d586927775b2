// Goal: what a partition does with a lock and a record when something comes between the steps of a transaction: an index, a
// stream, a deletion, ten minutes. Drawn runs (transactions_test.cpp) have none of these.
#include <gtest/gtest.h>

#include <algorithm>

#include "cluster/transactions/change_stamps.h"
#include "cluster/transactions/transaction.h"
#include "cluster/transactions/transaction_steps.h"
#include "tests/unit/cluster/carrier.h"

namespace stator::transaction_simulation {
namespace {

using namespace cluster;
using api::TransactionPhase;

class TransactionRules : public testing::Test {
 protected:
  TransactionRules() {
    partition.start();
    partition.replica->write_version(kLogFormatVersion);
    partition.lead();
    auto all = std::make_shared<api::TransactionNames>();
    all->transaction.fill(1), all->attempt.fill(2), all->call.fill(3);
    all->begun = {kNow};
    all->home_table = "Tab";
    all->home_key = key_of("home");
    names = all;
  }

  Token submit_step(std::shared_ptr<const api::TransactionStepRequest> step, const std::string& key) {
    Command command;
    command.action = step_action(step, rows_of_step(*step, {key}));
    return partition.submit(std::move(command));
  }
  StepNote ask(std::shared_ptr<const api::TransactionStepRequest> step, const std::string& key) {
    const Token token = submit_step(std::move(step), key);
    partition.settle();
    const auto& answer = partition.answers.at(token);
    EXPECT_TRUE(answer.ok()) << text_of(answer);
    return answer.ok() ? *decode_step_note(std::get<api::BatchAnswer>(*answer).note) : StepNote{};
  }
  // An action that puts the item.
  std::shared_ptr<const api::TransactionStepRequest> action(TransactionPhase phase, const std::string& name,
                                                            std::vector<LockName> locks = {}, std::string_view more = {}) {
    const api::RequestPtr request =
        request_of("TransactWriteItems", R"({"TransactItems":[{"Put":)" + put(name, "x", more) + "}]}");
    const auto& parts = static_cast<const api::BatchOperation&>(*request->operation).parts(*request);
    return step_of_actions({phase, 0, std::move(locks), names->attempt}, names, parts, {0});
  }
  StepNote act(TransactionPhase phase, const std::string& name, std::vector<LockName> locks = {}, std::string_view more = {}) {
    return ask(action(phase, name, std::move(locks), more), key_of(name));
  }
  void know_decision(model::Stamp decided) { names = names_of_send({.attempt = names->attempt, .decided = decided}, *names); }
  model::Stamp last_stamp() const { return place_of(*partition.log.back().data).stamp; }
  std::vector<model::Stamp> last_change_stamps() const {
    return change_stamps(*decode_write_body(log_body(*partition.log.back().data)), last_stamp()).value();
  }
  void delete_table() {
    model::Table deleted = test_table(2);
    deleted.name = model::deleted_table_name(deleted.name, deleted.id);
    deleted.deleted = {kNow};
    partition.replica->configure(deleted, partition.now);
    partition.settle();
  }
  StepNote about(TransactionPhase phase, const LockName& item) { return ask(api::new_step(phase, names, {item}), item.key); }
  // Rows of the kind that write entries have, those of streams too.
  size_t written(model::RowKind kind) const {
    size_t count = 0;
    for (const raft::Entry& entry : partition.log) {
      if (decode_log_header(*entry.data)->kind != LogKind::kWrite) continue;
      const auto write = decode_write_body(log_body(*entry.data));
      count += static_cast<size_t>(std::ranges::count(write->rows, kind, &model::RowWrite::kind));
    }
    return count;
  }

  Carrier partition;
  std::shared_ptr<const api::TransactionNames> names;
};

TEST_F(TransactionRules, AnIndexThatWasMadeMeanwhileReceivesTheItem) {
  const StepNote locked = act(TransactionPhase::kLock, "a");
  ASSERT_EQ(locked.locks.size(), 1u);
  model::Table indexed = test_table(2);
  model::GlobalIndex index;
  index.number = 1;
  index.id = model::TableId(8);
  index.name = "by-v";
  index.partition_key = {{"v", model::AttributeType::kS}};
  indexed.global_indexes = {index};
  partition.replica->configure(indexed, partition.now);
  partition.settle();
  EXPECT_EQ(written(model::RowKind::kDirty), 0u);
  about(TransactionPhase::kCommit, locked.locks.front());
  EXPECT_EQ(partition.item("a"), "k={\"S\":\"a\"} v={\"S\":\"x\"}");
  EXPECT_EQ(written(model::RowKind::kDirty), 1u);
}

TEST_F(TransactionRules, AStreamShowsAnItemOnceAtItsCommit) {
  model::Table streamed = test_table(2);
  streamed.streams = {{model::Stamp{kNow}, model::StreamView::kNewAndOldImages, {}}};
  partition.replica->configure(streamed, partition.now);
  partition.settle();
  const StepNote locked = act(TransactionPhase::kLock, "a");
  EXPECT_EQ(written(model::RowKind::kStream), 0u);
  about(TransactionPhase::kCommit, locked.locks.front());
  about(TransactionPhase::kCommit, locked.locks.front());  // a late copy
  EXPECT_EQ(written(model::RowKind::kStream), 1u);
}

// The old images take 18 MB, more than a log entry holds.
TEST_F(TransactionRules, ACommitThatOutgrewItsEntryIsDoneInSteps) {
  std::vector<LockName> locks;
  std::vector<std::string> keys;
  for (int i = 0; i < 45; ++i) {
    const std::string name = "item" + std::to_string(i);
    partition.submit("PutItem", put(name, std::string(400'000, 'o')));
    partition.settle();
    locks.push_back(act(TransactionPhase::kLock, name).locks.front());
    keys.push_back(locks.back().key);
  }
  model::Table streamed = test_table(2);
  streamed.streams = {{model::Stamp{kNow}, model::StreamView::kNewAndOldImages, {}}};
  partition.replica->configure(streamed, partition.now);
  partition.settle();
  const auto is_whole = [&] {
    Command command;
    command.action = step_action(api::new_step(TransactionPhase::kCommit, names, locks), keys);
    const Token token = partition.submit(std::move(command));
    partition.settle();
    return !std::holds_alternative<api::Error>(std::get<api::BatchAnswer>(*partition.answers.at(token)).parts.front());
  };
  EXPECT_FALSE(is_whole());
  EXPECT_TRUE(is_whole());
  EXPECT_EQ(written(model::RowKind::kStream), keys.size());
  EXPECT_EQ(partition.item("item44"), "k={\"S\":\"item44\"} v={\"S\":\"x\"}");
}

// A late copy of the request to lock has locked the item again, with what it was to be then.
TEST_F(TransactionRules, ALateCommitTakesNoOtherLock) {
  const LockName first = act(TransactionPhase::kLock, "a").locks.front();
  about(TransactionPhase::kCommit, first);
  partition.submit("PutItem", put("a", "newer"));
  partition.settle();
  const StepNote again = act(TransactionPhase::kLock, "a");
  ASSERT_NE(again.locks.front().at, first.at);
  about(TransactionPhase::kCommit, first);
  EXPECT_EQ(partition.item("a"), "k={\"S\":\"a\"} v={\"S\":\"newer\"}");
}

// Its locks elsewhere are gone by the time that a late copy of the request to decide comes, and finds that it could be done.
TEST_F(TransactionRules, ADecisionThatWasRefusedStaysRefused) {
  const LockName elsewhere{"Other", key_of("a"), {kNow}};
  partition.submit("PutItem", put("home", "there"));
  partition.settle();
  EXPECT_EQ(act(TransactionPhase::kDecide, "home", {elsewhere}, kIfAbsent).state, StepState::kRefused);
  partition.submit("DeleteItem", remove("home"));
  partition.settle();
  EXPECT_EQ(act(TransactionPhase::kDecide, "home", {elsewhere}, kIfAbsent).state, StepState::kGivenUp);
  EXPECT_EQ(partition.item("home"), "absent");
}

// Whoever still holds a lock asks the record, however old it is.
TEST_F(TransactionRules, ARecordStaysWhileItNamesLocks) {
  const LockName elsewhere{"Other", key_of("a"), {kNow}};
  const LockName home{"Tab", key_of("home"), {}};
  know_decision(act(TransactionPhase::kDecide, "home", {elsewhere}).decided);
  about(TransactionPhase::kForget, home);
  const StepNote note = about(TransactionPhase::kGiveUp, home);
  EXPECT_TRUE(is_committed(note, names->attempt, elsewhere));
  about(TransactionPhase::kFinish, home);
  about(TransactionPhase::kForget, home);
  EXPECT_EQ(about(TransactionPhase::kGiveUp, home).state, StepState::kGivenUp) << "it is forgotten once all is committed";
}

TEST_F(TransactionRules, ADecisionIsStampedAboveLocksOfAFasterClock) {
  const LockName elsewhere{"Other", key_of("a"), {kNow + kSecond}};
  const StepNote note = act(TransactionPhase::kDecide, "home", {elsewhere});
  EXPECT_GT(note.decided, elsewhere.at);
  EXPECT_EQ(last_change_stamps(), std::vector{note.decided});
  partition.now += 5 * kSecond;
  about(TransactionPhase::kFinish, names->home());
  EXPECT_EQ(about(TransactionPhase::kGiveUp, names->home()).decided, note.decided) << "recovery gets the same";
}

TEST_F(TransactionRules, AWriteThatWaitedSharesTheCommitsEntryButNotItsStamp) {
  const LockName lock = act(TransactionPhase::kLock, "a").locks.front();
  partition.submit("DeleteItem", remove("a"));
  partition.settle();
  const model::Stamp decided{kNow + kSecond};  // by a faster clock
  know_decision(decided);
  about(TransactionPhase::kCommit, lock);
  EXPECT_GT(last_stamp(), decided);
  EXPECT_EQ(last_change_stamps(), (std::vector{decided, last_stamp()}));
  EXPECT_FALSE(partition.rows.contains({model::RowKind::kLock, lock.key}));
}

TEST_F(TransactionRules, OlderNodesNeverStampACommitBelowItsLock) {
  const LockName untold = act(TransactionPhase::kLock, "a").locks.front();
  about(TransactionPhase::kCommit, untold);
  EXPECT_EQ(last_change_stamps(), std::vector{last_stamp()});
  const LockName lock = act(TransactionPhase::kLock, "a").locks.front();
  know_decision({kNow - kSecond});
  about(TransactionPhase::kCommit, lock);
  EXPECT_GT(last_change_stamps().at(0), lock.at);
}

// The archive would take the time of its read for closed, and miss the decision.
TEST_F(TransactionRules, AFenceWaitsForWhatWasStampedBefore) {
  submit_step(action(TransactionPhase::kDecide, "home"), key_of("home"));
  partition.take();
  while (!partition.loads.empty()) partition.load_one();
  Command fence;
  fence.action = cluster::action::UpkeepRows{};
  const Token token = partition.submit(std::move(fence));
  partition.take();
  partition.sync();
  EXPECT_FALSE(partition.answered(token));
  partition.apply();
  EXPECT_TRUE(partition.answered(token));
}

TEST_F(TransactionRules, ADeletedTableEndsTransactionsAndBeginsNone) {
  const LockName lock = act(TransactionPhase::kLock, "a").locks.front();
  act(TransactionPhase::kDecide, "home", {lock});
  delete_table();
  LockName renamed = lock;
  renamed.table = model::deleted_table_name(lock.table, lock.table_id);
  EXPECT_TRUE(is_committed(about(TransactionPhase::kGiveUp, names->home()), names->attempt, renamed));
  about(TransactionPhase::kCommit, renamed);
  EXPECT_NE(partition.item("a"), "absent");

  auto next = std::make_shared<api::TransactionNames>(*names);
  next->transaction.fill(4), next->attempt.fill(5);
  names = next;
  for (const TransactionPhase phase : {TransactionPhase::kLock, TransactionPhase::kDecide}) {
    const Token token = submit_step(action(phase, "home"), key_of("home"));
    partition.settle();
    EXPECT_EQ(partition.answer(token), "ResourceNotFoundException");
  }
}

// A coordinator of two partitions, up to the moment when the home has been asked to decide.
class TransactionCoordinator : public testing::Test {
 protected:
  TransactionCoordinator() {
    for (const TransactionSend& send : attempt.begin()) {
      StepNote note;
      if (send.phase == TransactionPhase::kLock) note.locks = {{"Other", key_of("a"), {kNow}}};
      for (TransactionSend& next : attempt.on_reply(send, said(note))) sent.push_back(std::move(next));
    }
  }
  static api::Answer said(const StepNote& note) {
    api::BatchAnswer answer;
    answer.parts.resize(1);
    answer.note = encode_step_note(note);
    return answer;
  }
  static api::Answer refusal(const api::Failure& why) {
    api::Answer answer = said({.state = StepState::kRefused});
    std::get<api::BatchAnswer>(answer).parts.front() = why.error;
    return answer;
  }

  TransactionAttempt attempt{std::make_shared<const api::TransactionNames>(),
                             {{"Tab", key_of("home"), {}}, {"Other", key_of("a"), {}}},
                             {{0}, {1}},
                             true,
                             true};
  std::vector<TransactionSend> sent;
};

// A strong read must not miss what was acknowledged.
TEST_F(TransactionCoordinator, AnswersOnceAllIsCommitted) {
  ASSERT_EQ(sent.size(), 1u);
  const auto commits = attempt.on_reply(sent.front(), said({}));
  EXPECT_FALSE(attempt.end().has_value());
  ASSERT_EQ(commits.size(), 1u);
  EXPECT_EQ(commits.front().phase, TransactionPhase::kCommit);
  attempt.on_reply(commits.front(), said({}));
  EXPECT_EQ(attempt.end(), TransactionEnd::kDone);
}

TEST_F(TransactionCoordinator, StartsAgainAfterAConflictWithoutGivingUpTheCall) {
  EXPECT_FALSE(sent.at(0).repeated);
  const auto cancels = attempt.on_reply(sent.front(), refusal(api::transaction_conflict()));
  ASSERT_EQ(cancels.at(0).phase, TransactionPhase::kCancel);
  attempt.on_reply(cancels.front(), said({}));
  EXPECT_EQ(attempt.end(), TransactionEnd::kAgain);
}

// An earlier attempt of the call could otherwise be decided after the client was told of the refusal.
TEST_F(TransactionCoordinator, GivesUpARepeatedCallBeforeItReportsARefusal) {
  EXPECT_EQ(attempt.on_reply(sent.at(0), refusal(api::validation_error("no"))).at(0).phase, TransactionPhase::kGiveUp);
}

// If the response to kDecide is lost, that of its second copy comes from the record, and does not replace what kJudge said.
TEST_F(TransactionCoordinator, ForgetsAConflictThatTheJudgePassed) {
  TransactionAttempt other(std::make_shared<const api::TransactionNames>(), {{"Tab", key_of("home")}, {"Other", key_of("a")}},
                           {{0}, {1}}, false, true);
  const auto first_round = other.begin();
  api::Answer passed = said({});
  std::get<api::BatchAnswer>(passed).parts.front() = api::transaction_conflict().error;
  other.on_reply(first_round.at(0), passed);
  const auto decisions = other.on_reply(first_round.at(1), said({}));
  other.on_reply(decisions.at(0), said({.state = StepState::kDecided}));
  ASSERT_EQ(other.end(), TransactionEnd::kDone);
  EXPECT_FALSE(std::holds_alternative<api::Error>(other.take_answer()->parts.at(0)));
}

// It may be decided, or be so yet.
TEST_F(TransactionCoordinator, CancelsNothingWhileItIsInDoubt) {
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_TRUE(attempt.on_reply(sent.front(), api::internal_error("nobody answered")).empty());
  EXPECT_EQ(attempt.end(), TransactionEnd::kFailed);
}

}  // namespace
}  // namespace stator::transaction_simulation
