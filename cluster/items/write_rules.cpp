// The rules of each kind of command, and the one place that enforces them.
#include "cluster/items/write_rules.h"

#include <algorithm>
#include <tuple>

#include "api/internal/bulk_window.h"
#include "api/internal/journal_operations.h"
#include "api/internal/transaction_step.h"
#include "api/regions/strong_tables.h"
#include "cluster/transactions/lock_waits.h"
#include "model/assert.h"

namespace stator::cluster {
namespace {

constexpr WriteRules kClientWriteRules{
    .in_deleted_table = InDeletedTable::kFails,
    .at_lock = AtLock::kWaitsThenFails,
    .while_leaving = WhileLeaving::kFailsUnlessStrong,
    .in_strong_table = InStrongTable::kIsRetried,
    .sees_tombstones = false,
    .shown_as = ShownAs::kChange,
};

// A lock must not hold up the sweeper, which finds the item again.
constexpr WriteRules kExpiryRules{
    .in_deleted_table = InDeletedTable::kFails,
    .at_lock = AtLock::kFails,
    .while_leaving = WhileLeaving::kGoesOn,
    .in_strong_table = InStrongTable::kGoesOn,
    .sees_tombstones = true,
    .shown_as = ShownAs::kExpiry,
};

constexpr WriteRules kReplicatedWriteRules{
    .in_deleted_table = InDeletedTable::kFails,
    .at_lock = AtLock::kWaitsThenFails,
    .while_leaving = WhileLeaving::kGoesOn,
    .in_strong_table = InStrongTable::kIsRetried,
    .sees_tombstones = true,
    .shown_as = ShownAs::kChange,
};

// A client's write, which is evaluated in order to propose it to the journal.
constexpr WriteRules kJournalProposalRules{
    .in_deleted_table = InDeletedTable::kFails,
    .at_lock = AtLock::kWaitsThenFails,
    .while_leaving = WhileLeaving::kFailsUnlessStrong,
    .in_strong_table = InStrongTable::kGoesOn,
    .sees_tombstones = false,
    .shown_as = ShownAs::kChange,
};

constexpr WriteRules kJournalStepRules{
    .in_deleted_table = InDeletedTable::kFails,
    .at_lock = AtLock::kWaitsThenFails,
    .while_leaving = WhileLeaving::kFailsUnlessStrong,
    .in_strong_table = InStrongTable::kGoesOn,
    .sees_tombstones = true,
    .shown_as = ShownAs::kChange,
};

// A deleted table and a leaving replica are kept until their transactions have ended, so they must begin no new ones.
constexpr WriteRules kTransactionWriteRules{
    .in_deleted_table = InDeletedTable::kFails,
    .at_lock = AtLock::kWaitsThenGoesOn,
    .while_leaving = WhileLeaving::kFails,
    .in_strong_table = InStrongTable::kFailsAsTransaction,
    .sees_tombstones = false,
    .shown_as = ShownAs::kChange,
};

constexpr WriteRules kTransactionReadRules{
    .in_deleted_table = InDeletedTable::kFailsOnceLogged,
    .at_lock = AtLock::kWaitsThenGoesOn,
    .while_leaving = WhileLeaving::kGoesOn,
    .in_strong_table = InStrongTable::kFailsAsTransaction,
    .sees_tombstones = false,
    .shown_as = ShownAs::kChange,
};

// No client can use the table yet, and the load checks for itself that the table still takes it.
constexpr WriteRules kLoadRules{
    .in_deleted_table = InDeletedTable::kGoesOn,
    .at_lock = AtLock::kGoesOn,
    .while_leaving = WhileLeaving::kGoesOn,
    .in_strong_table = InStrongTable::kGoesOn,
    .sees_tombstones = false,
    .shown_as = ShownAs::kNoRecord,
};

constexpr WriteRules kBulkWindowRules{
    .in_deleted_table = InDeletedTable::kFails,
    .at_lock = AtLock::kWaitsThenGoesOn,
    .while_leaving = WhileLeaving::kGoesOn,
    .in_strong_table = InStrongTable::kIsRetried,
    .sees_tombstones = false,
    .shown_as = ShownAs::kChange,
};

// For the steps that end a transaction, whose client may have its response already, and for rows other than items.
constexpr WriteRules kUnconditionalRules{
    .in_deleted_table = InDeletedTable::kGoesOn,
    .at_lock = AtLock::kGoesOn,
    .while_leaving = WhileLeaving::kGoesOn,
    .in_strong_table = InStrongTable::kGoesOn,
    .sees_tombstones = false,
    .shown_as = ShownAs::kChange,
};

struct RulesOfKind {
  const WriteRules* operator()(const action::ClientWrite&) const { return &kClientWriteRules; }
  const WriteRules* operator()(const action::IndexWrite&) const { return &kClientWriteRules; }
  const WriteRules* operator()(const action::Expiry&) const { return &kExpiryRules; }
  const WriteRules* operator()(const action::ReplicatedWrite&) const { return &kReplicatedWriteRules; }
  const WriteRules* operator()(const action::JournalStep& step) const {
    return step.request->kind == api::JournalRequest::Kind::kEvaluate ? &kJournalProposalRules : &kJournalStepRules;
  }
  const WriteRules* operator()(const action::TransactionStep& step) const {
    if (step.request->must_end()) return &kUnconditionalRules;
    return step.request->reads() ? &kTransactionReadRules : &kTransactionWriteRules;
  }
  const WriteRules* operator()(const action::Load&) const { return &kLoadRules; }
  const WriteRules* operator()(const action::BulkWindow&) const { return &kBulkWindowRules; }
  const WriteRules* operator()(const action::UpkeepRows&) const { return &kUnconditionalRules; }
  const WriteRules* operator()(const action::ChangePartition&) const { return nullptr; }
  const WriteRules* operator()(const action::Metadata&) const { return nullptr; }
};

std::optional<AwaitedLock> first_lock_on(std::span<const std::string> keys, const Locks& locks) {
  for (const std::string& key : keys) {
    if (locks.find(key) != nullptr) return AwaitedLock{key, kLockWaitMicros};
  }
  return std::nullopt;
}

// Whether the decision holds the first item of the lock's transaction, which cannot be decided without it.
bool holds_home_of(const api::TransactionStepRequest& step, const Lock& lock) {
  return std::ranges::any_of(step.locks,
                             [&](const LockName& held) { return held.key == lock.home_key && held.table == lock.home_table; });
}

// Every cycle of waiting transactions has one that waits for an older one. That one gives up first, so the oldest gets through.
uint64_t timeout_at_lock(const api::TransactionStepRequest& step, const Lock& lock) {
  if (step.phase == api::TransactionPhase::kDecide && step.locks.empty()) return kLockWaitMicros;
  const bool is_younger = std::tie(step.names->begun, step.names->attempt) > std::tie(lock.begun, lock.attempt);
  if (!step.handles_conflicts) return is_younger ? kLockWaitLongMicros : 2 * kLockWaitShortMicros;
  if (step.reads() || !is_younger || lock.transaction == step.names->transaction) return kLockWaitLongMicros;
  return holds_home_of(step, lock) ? 0 : kLockWaitShortMicros;
}

std::optional<AwaitedLock> lock_awaited_by_step(const action::TransactionStep& action, const Locks& locks) {
  const api::TransactionStepRequest& step = *action.request;
  if (step.phase == api::TransactionPhase::kJudge && step.handles_conflicts) return std::nullopt;
  for (const std::string& key : std::span(*action.keys).first(step.parts.size())) {
    const Lock* lock = locks.find(key);
    if (!lock || lock->attempt == step.names->attempt) continue;
    return AwaitedLock{key, timeout_at_lock(step, *lock)};
  }
  return std::nullopt;
}

// A window waits only for its first item, which is enough for each line to get its turn.
std::optional<AwaitedLock> lock_awaited_by_window(const action::BulkWindow& window, const Locks& locks) {
  for (const api::BulkLinePtr& line : window.request->lines) {
    if (line->put) return first_lock_on({&line->key, 1}, locks);
  }
  return std::nullopt;
}

}  // namespace

const WriteRules& rules_of(const Action& action) {
  const WriteRules* rules = std::visit(RulesOfKind{}, action);
  STATOR_ASSERT(rules != nullptr, "the command is for the items of a partition");
  return *rules;
}

std::optional<api::Error> check_rules(const Action& action, const WriteRules& rules, const model::Table& table, bool deleting,
                                      const Locks& locks) {
  const bool deleted = table.deleted != model::Stamp{} || (deleting && rules.in_deleted_table == InDeletedTable::kFails);
  if (deleted && rules.in_deleted_table != InDeletedTable::kGoesOn) return api::resource_not_found().error;

  const bool fails_at_lock = rules.at_lock == AtLock::kFails || rules.at_lock == AtLock::kWaitsThenFails;
  if (!locks.empty() && fails_at_lock && first_lock_on(read_set_of(action).items(), locks))
    return api::transaction_conflict().error;

  const bool strong = table.journal || table.strong();
  if (table.replication && table.replication->leaving()) {
    if (rules.while_leaving == WhileLeaving::kFails || (rules.while_leaving == WhileLeaving::kFailsUnlessStrong && !strong))
      return api::resource_not_found().error;
  }

  if (!strong || rules.in_strong_table == InStrongTable::kGoesOn) return std::nullopt;
  if (rules.in_strong_table == InStrongTable::kIsRetried) return api::consistency_is_changing().error;
  return api::no_strong_transactions().error;
}

std::optional<AwaitedLock> awaited_lock(const Action& action, const Locks& locks) {
  const AtLock rule = rules_of(action).at_lock;
  if (rule == AtLock::kGoesOn || rule == AtLock::kFails) return std::nullopt;
  if (const auto* step = std::get_if<action::TransactionStep>(&action)) return lock_awaited_by_step(*step, locks);
  if (const auto* window = std::get_if<action::BulkWindow>(&action)) return lock_awaited_by_window(*window, locks);
  return first_lock_on(read_set_of(action).items(), locks);
}

}  // namespace stator::cluster
