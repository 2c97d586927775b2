// Goal: every kind of write meets every rule of a partition. Each cell of the table below is one write to a new replica.
#include <set>
#include <sstream>

#include "cluster/items/stream_change.h"
#include "tests/unit/cluster/carrier.h"
#include "tests/unit/cluster/items/write_samples.h"

namespace stator::cluster::write_samples {
namespace {

// What a kind of write needs in order to succeed.
enum class Needs : uint8_t { kNothing, kIndex, kGlobal, kStrong, kJournal, kLoading, kOwnLock };

// The columns of the table.
enum class Situation : uint8_t {
  kUsual,
  kLocked,     // another transaction holds the item, and keeps it
  kUnlocked,   // another transaction holds the item, and releases it in time
  kDeleting,   // the entry that deletes the table waits for a lock on another item
  kDeleted,    // that entry is applied
  kGlobal,     // the table has replicas in other regions
  kLeaving,    // this region's replica is being removed
  kStrong,     // the table is strongly consistent
  kRetry,      // the same command has succeeded before
  kThrottled,  // the table's throughput is used up
  kFull,       // the item collection has no room for the new item
  kSplit,      // a split has moved the item to another partition
  kLateRetry,  // the same command has succeeded before, and the table has been deleted since
  kCount,
};

struct Row {
  const char* name;
  Command (*command)();
  Needs needs;
  // What its log entry usually holds.
  const char* logged;
  // A word for each situation. "ok": it is logged. "-": it succeeds and changes nothing. "meter": it is logged, and counted
  // against the throughput. The others are errors (word_of). "~" means that it first waits.
  const char* outcomes;
};

using Journal = api::JournalRequest::Kind;
using Phase = api::TransactionPhase;
constexpr const char* kEverything = "global item local size stream ttl";

// clang-format off
constexpr Row kRows[] = {
  // usual locked    unlocked deleting deleted global leaving strong  retry throttled full split late
  {"PutItem", put_item, Needs::kNothing, kEverything,
    "ok    ~conflict ~ok      gone     gone    ok     gone    later   -     throttled full moved -"},
  {"UpdateItem", update_item, Needs::kNothing, kEverything,
    "ok    ~conflict ~ok      gone     gone    ok     gone    later   -     throttled full moved -"},
  {"DeleteItem", delete_item, Needs::kNothing, kEverything,
    "ok    ~conflict ~ok      gone     gone    ok     gone    later   -     throttled ok   moved -"},
  {"removal of an index entry", index_entry, Needs::kIndex, "item ttl",
    "ok    ~conflict ~ok      gone     gone    ok     gone    later   -     ok        ok   moved gone"},
  {"expiry", expiry, Needs::kNothing, "global item local size stream-of-expiry ttl",
    "ok    conflict  conflict gone     gone    -      -       -       ok    ok        ok   moved gone"},
  {"write of another region", replicated, Needs::kGlobal, kEverything,
    "ok    ~conflict ~ok      gone     gone    ok     ok      later   -     meter     ok   moved gone"},
  {"journal: evaluate", journal<Journal::kEvaluate>, Needs::kStrong, "",
    "-     ~conflict ~-       gone     gone    later  -       -       -     throttled -    moved gone"},
  {"journal: apply", journal<Journal::kApply>, Needs::kStrong, kEverything,
    "ok    ~conflict ~ok      gone     gone    later  ok      ok      -     meter     ok   moved gone"},
  {"journal: floor", journal<Journal::kFloor>, Needs::kStrong, "checkpoint",
    "ok    ~conflict ~ok      gone     gone    later  ok      ok      -     ok        ok   moved gone"},
  {"journal: open", journal<Journal::kOpen>, Needs::kJournal, "journal",
    "ok    ~conflict ~ok      gone     gone    ok     ok      ok      ok    ok        ok   moved gone"},
  // usual locked    unlocked deleting deleted global leaving strong  retry throttled full split late
  {"transaction: lock", step<Phase::kLock>, Needs::kNothing, "lock",
    "ok    ~conflict ~ok      gone     gone    ok     gone    invalid -     throttled full moved gone"},
  // It reports the conflict as the reason of the item, but neither waits nor refuses the step.
  {"transaction: judge", step<Phase::kJudge>, Needs::kNothing, "",
    "-     conflict  conflict gone     gone    -      gone    invalid -     -         full moved gone"},
  {"transaction: decide", step<Phase::kDecide>, Needs::kNothing, "global item local record size stream ttl",
    "ok    ~conflict ~ok      gone     gone    ok     gone    invalid -     throttled full moved -"},
  {"transaction: commit", step<Phase::kCommit>, Needs::kOwnLock, "global item local lock size stream ttl",
    "ok    -         -        ok       ok      ok     ok      ok      -     ok        ok   moved -"},
  {"transaction: cancel", step<Phase::kCancel>, Needs::kOwnLock, "lock",
    "ok    -         -        ok       ok      ok     ok      ok      -     ok        ok   moved -"},
  {"transaction: give up", step<Phase::kGiveUp>, Needs::kNothing, "record",
    "ok    ok        ok       ok       ok      ok     ok      ok      -     ok        ok   moved -"},
  {"transaction: inquire", step<Phase::kInquire>, Needs::kNothing, "",
    "-     -         -        -        -       -      -       -       -     -         -    moved -"},
  {"transaction: read", step<Phase::kRead>, Needs::kNothing, "",
    "-     ~conflict ~-       -        gone    -      -       invalid -     -         -    moved gone"},
  // usual locked    unlocked deleting deleted global leaving strong  retry throttled full split late
  {"load", load, Needs::kLoading, "build item local size ttl",
    "ok    ok        ok       ok       ok      ok     ok      ok      ok    ok        ok   moved ok"},
  {"bulk put", bulk_put, Needs::kNothing, "global item local receipt size stream ttl",
    "ok    ~-        ~ok      -        -       -      -       -       -     ok        -    moved -"},
  {"rows of upkeep", upkeep, Needs::kNothing, "ttl",
    "ok    ok        ok       ok       ok      ok     ok      ok      ok    ok        ok   moved ok"},
  {"recount", recount, Needs::kNothing, "partition",
    "ok    ok        ok       ok       ok      ok     ok      ok      ok    ok        ok   ok    ok"},
};
// clang-format on

std::string word_of(const api::Error& error) {
  using Code = api::ErrorCode;
  static const std::map<Code, std::string> kWords = {{Code::kTransactionConflict, "conflict"},
                                                     {Code::kResourceNotFound, "gone"},
                                                     {Code::kServiceUnavailable, "later"},
                                                     {Code::kValidation, "invalid"},
                                                     {Code::kNotLeading, "moved"},
                                                     {Code::kProvisionedThroughputExceeded, "throttled"},
                                                     {Code::kItemCollectionSizeLimitExceeded, "full"}};
  return kWords.contains(error.code) ? kWords.at(error.code) : error.message;
}

std::string word_of(const RowWrite& row) {
  using Kind = model::RowKind;
  static const std::map<Kind, std::string> kWords = {{Kind::kLocalIndex, "local"},
                                                     {Kind::kCollectionSize, "size"},
                                                     {Kind::kDirty, "global"},
                                                     {Kind::kLock, "lock"},
                                                     {Kind::kTtl, "ttl"},
                                                     {Kind::kBuild, "build"},
                                                     {Kind::kCheckpoint, "checkpoint"},
                                                     {Kind::kTransaction, "record"},
                                                     {Kind::kJournal, "journal"},
                                                     {Kind::kReceipt, "receipt"}};
  if (const auto change = read_stream_row(row)) return change->expired ? "stream-of-expiry" : "stream";
  return kWords.at(row.kind);
}

struct NoThroughput final : WriteLimits {
  bool on(const model::Table&) const override { return true; }
  std::optional<api::Error> refuse(const model::Table&, const api::Request&, std::string_view) override { return std::nullopt; }
  std::optional<api::Error> take(const model::Table&, const api::Request&, const api::WriteCost&,
                                 std::span<const api::ItemCost>) override {
    return api::throughput_exceeded("used up").error;
  }
  void meter(const model::Table&, const api::WriteCost&) override { metered = true; }
  bool metered = false;
};

model::Table table_for(Needs needs, Situation situation) {
  model::Table made = table();
  made.schema_version = 2;
  made.journal = needs == Needs::kJournal;
  if (needs == Needs::kLoading) made.restore.emplace();
  if (needs == Needs::kIndex) {
    made.index_of = {model::TableId(6), 2};
    made.local_indexes.clear();
    made.streams.clear();
  }
  const bool strong = situation == Situation::kStrong || (needs == Needs::kStrong && situation != Situation::kGlobal);
  if (strong || needs == Needs::kGlobal || situation == Situation::kGlobal || situation == Situation::kLeaving)
    made.replication = three_members();
  if (situation == Situation::kLeaving) made.replication->members.front().state = model::MemberState::kDeleting;
  if (strong) {
    made.replication->consistency = model::Consistency::kStrong;
    made.replication->phase = model::JournalPhase::kRunning;
    made.replication->journal = kJournalId;
  }
  if (situation == Situation::kDeleted) made.deleted = {kNow};
  return made;
}

// A leader that holds the old item, in one situation.
class Cell {
 public:
  Cell(const Row& row, Situation situation)
      : row_(row), situation_(situation), leader_(1, {1}, [situation](const Rows&) {
          const uint64_t room = situation == Situation::kFull ? kSmallCollectionBytes : model::kItemCollectionSizeMax;
          return std::make_unique<ItemMachine>(std::nullopt, room);
        }) {
    leader_.start();
    leader_.replica->write_version(kLogFormatVersion);
    leader_.lead(table());
    prepare(old_item());
    model::Table next = table_for(row.needs, situation);
    configure(next);
    if (row.needs == Needs::kOwnLock) prepare(lock_row(key(), kOwnAttempt));
    if (situation == Situation::kLocked || situation == Situation::kUnlocked) prepare(lock_row(key(), kOtherAttempt));
    if (situation == Situation::kRetry || situation == Situation::kLateRetry) prepare(row.command());
    if (situation == Situation::kThrottled) machine().limit_writes(limits_);
    if (situation == Situation::kSplit)
      prepare(of_change(
          Split{key(), model::PartitionId(4), leader_.state.range_epoch + 1, {{model::ReplicaId(1), model::ReplicaId(2)}}}));
    if (situation == Situation::kDeleting) prepare(lock_row(key("b"), kOtherAttempt));
    if (situation == Situation::kDeleting || situation == Situation::kLateRetry) {
      next.deleted = {kNow};
      ++next.schema_version;
      configure(next);
      EXPECT_EQ(machine().table()->deleted == model::Stamp{}, next.stream() != nullptr && !machine().locks().empty());
    }
  }

  // Sends the row's command, and returns the cell's word.
  std::string run() {
    before_ = leader_.log_end();
    const Token token = leader_.submit(row_.command());
    leader_.settle();
    if (leader_.answered(token)) return outcome(token);
    if (situation_ == Situation::kUnlocked) {
      prepare(of_row(unlock_));
    } else {
      leader_.replica->tick(leader_.now += kLockWaitMicros);
      leader_.settle();
    }
    return leader_.answered(token) ? "~" + outcome(token) : "unanswered";
  }

  // The kinds of rows that run() has logged, in alphabetical order.
  std::string logged() const {
    std::set<std::string> words;
    for (raft::Index index = before_ + 1; index <= leader_.log_end(); ++index) {
      const std::string& entry = *leader_.entry(index).data;
      if (decode_log_header(entry)->kind != LogKind::kWrite) return "partition";
      const auto body = decode_write_body(log_body(entry));
      if (!body->operations.empty()) words.insert("item");
      for (const RowWrite& row : body->rows) {
        if (situation_ != Situation::kUnlocked || row != unlock_) words.insert(word_of(row));
      }
    }
    std::string text;
    for (const std::string& word : words) text += (text.empty() ? "" : " ") + word;
    return text;
  }

  ItemMachine& machine() { return static_cast<ItemMachine&>(leader_.replica->machine()); }

 private:
  void configure(const model::Table& next) {
    leader_.replica->configure(next, leader_.now);
    leader_.settle();
  }
  void prepare(Command command) {
    const Token token = leader_.submit(std::move(command));
    leader_.settle();
    EXPECT_EQ(leader_.answer(token), "ok");
  }
  std::string outcome(Token token) const {
    const api::Result<api::Answer>& result = leader_.answers.at(token);
    const auto* parts = result.ok() ? std::get_if<api::BatchAnswer>(&*result) : nullptr;
    const api::Error* error = !result.ok() ? &result.error() : parts ? std::get_if<api::Error>(&parts->parts.at(0)) : nullptr;
    const std::string rows = logged();
    if (error) return word_of(*error) + (rows.empty() ? "" : ", yet it logged " + rows);
    if (rows.empty() || rows == "receipt") return "-";
    return limits_->metered ? "meter" : "ok";
  }

  const Row& row_;
  const Situation situation_;
  const RowWrite unlock_{model::RowKind::kLock, key(), std::nullopt};
  const std::shared_ptr<NoThroughput> limits_ = std::make_shared<NoThroughput>();
  Carrier leader_;
  raft::Index before_ = 0;
};

TEST(WriteRules, EachKindHasARow) {
  std::set<size_t> kinds{Action(action::Metadata{}).index()};  // it never reaches the partition of a table
  for (const Row& row : kRows) kinds.insert(row.command().action.index());
  EXPECT_EQ(kinds.size(), std::variant_size_v<Action>) << "a new kind of command needs a sample, and a row in kRows";
}

TEST(WriteRules, EachKindMeetsEachRule) {
  for (const Row& row : kRows) {
    std::istringstream outcomes(row.outcomes);
    for (int column = 0; column < static_cast<int>(Situation::kCount); ++column) {
      SCOPED_TRACE(std::string(row.name) + ", column " + std::to_string(column + 1));
      std::string expected;
      outcomes >> expected;
      Cell cell(row, static_cast<Situation>(column));
      EXPECT_EQ(cell.run(), expected);
      if (static_cast<Situation>(column) == Situation::kUsual) {
        EXPECT_EQ(cell.logged(), row.logged);
      }
      EXPECT_EQ(cell.machine().overlay().size() + cell.machine().collections().size(), 0U) << "it releases what it has held";
    }
  }
}

}  // namespace
}  // namespace stator::cluster::write_samples
