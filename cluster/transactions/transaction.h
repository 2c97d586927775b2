// The coordinator of a transaction, on the node that took the request, as step machines: answers in, steps to be sent out. The
// protocol, and why each of its rules is there: docs/internals/transactions.md.
//
//   lock the others' items, judge the home's, claim the token ─▶ decide at the home ─▶ commit the others' ─▶ answered ─▶ finish
//                                    refused ─▶ [give up] ─▶ cancel ─▶ answered
//                 another home has the token ─▶ revoke its claim there ─▶ cancel ─▶ another attempt
//
// A transaction of one partition is the claim and the decision alone. Carried by actors/router/transactions.h, and by a
// simulation in the tests. Pure; one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/internal/transaction_step.h"
#include "cluster/transactions/transaction_rows.h"

namespace stator::cluster {

// A step to be sent. Its answer comes back to on_reply(), once: a BatchAnswer with a StepNote, or an error. Of errors,
// kNotLeading says that the parts belong to several partitions by now, kInternalServerError that nobody knows whether it was
// done, any other that it was not.
struct TransactionSend {
  api::TransactionPhase phase = api::TransactionPhase::kLock;
  uint32_t group = 0;           // of a step about the client's actions: whose
  std::vector<LockName> locks;  // kDecide: all of the other partitions. Else the items that it is about, in any partitions:
                                // whoever sends it asks each that has some, until it is done or the time is up
  TransactionId attempt{};      // whose locks and record
  model::Stamp decided = {};    // kCommit: the stamp of the decision
  bool repeated = false;        // kDecide: a refusal gives up the whole call. kGiveUp: so does this
  // As in api::TransactionStepRequest, like `repeated` of a kClaim.
  model::Stamp claim = {};
  TransactionId digest{};
  model::TableId newest_table = {};
};

// What a request knows about its token (token_claims.h). Each attempt passes it on to the next.
struct RequestToken {
  LockName place;                    // in the table of tokens
  TransactionId digest{};            // of the request
  model::TableId oldest_table = {};  // a reset has freed the tokens of transactions whose tables all have lower ids
  model::Stamp claim = {};           // 0: the request has none yet
  model::Stamp revoked = {};         // another home's claim, which the next attempt replaces
  bool is_shared = false;            // an earlier request with the same home has claimed it, and may still be under way
};

// The step that carries out a send about the client's actions: those of `members`, of all `parts`.
std::shared_ptr<api::TransactionStepRequest> step_of_actions(const TransactionSend& send,
                                                             std::shared_ptr<const api::TransactionNames> names,
                                                             const std::vector<api::RequestPtr>& parts,
                                                             const std::vector<uint32_t>& members);
// The names for a send about items by their keys, given those of the attempt that sends it.
std::shared_ptr<const api::TransactionNames> names_of_send(const TransactionSend& send, const api::TransactionNames& names);
// The step that carries out such a send in one partition, which has the items `locks`.
std::shared_ptr<api::TransactionStepRequest> step_of_items(const TransactionSend& send,
                                                           std::shared_ptr<const api::TransactionNames> names,
                                                           std::vector<LockName> locks);
// The names under which a partition asks about a lock that nobody ended, and then ends it.
api::TransactionNames names_of_lock(const Lock& lock);
// The rows that a step reads, by the keys of its parts.
std::vector<std::string> rows_of_step(const api::TransactionStepRequest& step, std::vector<std::string> keys);
// Whether a lock that nobody ended in time is to be committed, by what the home answered to kGiveUp; else it is cancelled.
bool is_committed(const StepNote& home, const TransactionId& attempt, const LockName& lock);

using TransactionParts = std::vector<std::variant<api::ItemAnswer, api::Error>>;

// What came of a request.
enum class TransactionEnd : uint8_t {
  kDone,      // `answer` has a part for each action
  kRepeated,  // the same, of a request that had been done before
  kRefused,   // the parts say why: an error, or nothing against them
  kFailed,    // `answer` is an error of the whole
  kAgain,     // nothing was done, and another attempt, with partitions as they are now, may do it
};

// One attempt at TransactWriteItems.
class TransactionAttempt {
 public:
  // `items`: of each action its table and key. `groups`: the actions of each partition, the first one's first. `repeated`: an
  // earlier attempt of the same call may still be under way. `retries`: if it spans partitions and meets nothing but conflicts,
  // it ends with kAgain instead of kRefused. Without a `token` it claims none.
  TransactionAttempt(std::shared_ptr<const api::TransactionNames> names, std::vector<LockName> items,
                     std::vector<std::vector<uint32_t>> groups, bool repeated, bool retries = false,
                     std::optional<RequestToken> token = {});

  std::vector<TransactionSend> begin();
  // After the end too: the answers to what was sent last say nothing more.
  std::vector<TransactionSend> on_reply(const TransactionSend& sent, api::Result<api::Answer> answer);

  // Set once. Steps that were sent with the end need no answer.
  const std::optional<TransactionEnd>& end() const { return end_; }
  api::Result<api::BatchAnswer> take_answer();
  bool was_refused_by_judge() const { return home_.state == StepState::kRefused; }
  const std::optional<RequestToken>& token() const { return token_; }

 private:
  enum class State : uint8_t { kPreparing, kRevoking, kDeciding, kGivingUp, kCanceling, kCommitting, kOver };
  using Sends = std::vector<TransactionSend>;

  void take_parts(uint32_t group, api::BatchAnswer answer);
  TransactionSend claim() const;
  void take_claim(StepNote note);
  Sends prepared();
  Sends after_failed_claim();
  Sends revoke(TokenClaim held);
  Sends revoked(api::Result<StepNote> note);
  Sends refused(bool has_given_up_call);
  Sends decide();
  Sends decided(api::Result<api::BatchAnswer> answer, const StepNote& note);
  Sends by_record(StepNote note);
  Sends give_up();
  bool must_revoke() const;
  Sends cancel(TransactionEnd end);
  Sends canceled();
  Sends commit(TransactionId attempt, std::vector<LockName> locks, model::Stamp decided, TransactionEnd end);
  Sends finish(TransactionEnd end);
  Sends fail(api::Error error);  // nothing was done
  std::optional<api::Error> in_progress() const;
  void count_as_reads();

  const std::shared_ptr<const api::TransactionNames> names_;
  const std::vector<LockName> items_;
  const std::vector<std::vector<uint32_t>> groups_;
  const bool repeated_;
  const bool retries_;
  std::optional<RequestToken> token_;

  State state_ = State::kPreparing;
  size_t waiting_ = 0;  // answers, while preparing
  StepNote home_;       // what the home said while preparing
  StepNote holder_;     // what the table of tokens said, unless it has granted the claim
  TokenClaim revoking_;
  std::optional<api::Error> claim_error_;
  bool is_judged_ = false;  // kJudge has been sent
  bool repeats_claim_ = false;
  std::optional<api::Error> error_;
  bool refused_ = false;
  bool is_last_ = false;                           // no earlier request with the token can be decided any more
  bool moved_ = false;                             // parts belong to other partitions by now
  std::vector<LockName> locks_;                    // that this attempt has
  std::vector<LockName> doubtful_;                 // items that it may have locked
  std::optional<StepNote> theirs_;                 // another attempt that was committed
  TransactionId committed_{};                      // whose locks are being committed
  TransactionEnd then_ = TransactionEnd::kFailed;  // the end, once the locks are gone
  TransactionParts parts_;
  std::optional<TransactionEnd> end_;
};

// One TransactGetItems: all items as of one moment.
class TransactionReading {
 public:
  using Marks = std::vector<std::optional<ReadMark>>;  // by action

  // `earlier`: marks() of the request's previous attempt, whose last round then counts as the first of two.
  explicit TransactionReading(std::vector<std::vector<uint32_t>> groups, Marks earlier = {});

  std::vector<TransactionSend> begin();
  std::vector<TransactionSend> on_reply(const TransactionSend& sent, api::Result<api::Answer> answer);

  const std::optional<TransactionEnd>& end() const { return end_; }  // kAgain: something changed while it was read
  const Marks& marks() const { return marks_; }
  api::Result<api::BatchAnswer> take_answer();

 private:
  std::vector<TransactionSend> ask(api::TransactionPhase phase);

  const std::vector<std::vector<uint32_t>> groups_;
  Marks marks_;  // as read last
  size_t waiting_ = 0;
  bool refused_ = false;
  bool changed_ = false;  // in this round
  bool moved_ = false;
  std::optional<api::Error> error_;
  TransactionParts parts_;
  std::optional<TransactionEnd> end_;
};

}  // namespace stator::cluster
