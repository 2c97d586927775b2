// The steps, one function each.
#include "cluster/transactions/transaction_steps.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "api/operations/items/index_changes.h"
#include "api/operations/items/transaction_operation.h"
#include "api/operations/shared/common.h"
#include "cluster/log/operation_size.h"
#include "cluster/transactions/change_stamps.h"
#include "cluster/transactions/token_claims.h"
#include "cluster/transactions/transaction_rows.h"
#include "model/assert.h"
#include "model/item_codec.h"
#include "model/limits.h"

namespace stator::cluster {
namespace {

using api::TransactionPhase;
using api::TransactionStepRequest;

api::BatchAnswer answer_of(StepNote note, api::BatchAnswer answer = {}) {
  answer.note = encode_step_note(note);
  return answer;
}

// A part each that says nothing.
api::BatchAnswer silent_parts(const TransactionStepRequest& step) {
  api::BatchAnswer answer;
  answer.parts.resize(step.parts.size());
  return answer;
}

api::Evaluation damaged() { return api::internal_error("What a transaction left here is damaged").error; }

// Items that another attempt holds. Its own are free to it: its request came twice.
std::vector<std::optional<api::Error>> conflicts(const StepContext& context, const TransactionStepRequest& step) {
  std::vector<std::optional<api::Error>> refused(step.parts.size());
  if (context.locks.empty()) return {};
  for (size_t i = 0; i < step.parts.size(); ++i) {
    const Lock* lock = context.locks.find(context.keys[i]);
    if (!lock || lock->attempt == step.names->attempt) continue;
    const bool own = lock->transaction == step.names->transaction;
    refused[i] = (own ? api::transaction_in_progress() : api::transaction_conflict()).error;
  }
  return refused;
}

// Beside its changes a step writes locks, which name their item and the home's, or a record that names all locks.
bool exceeds_entry(const StepContext& context, const std::vector<api::ItemChange>& changes) {
  constexpr size_t kActionsMax = 100;
  constexpr size_t kEncodedKeyBytesMax = 2 * (model::kPartitionKeySizeMax + model::kSortKeySizeMax) + 64;
  constexpr size_t kLockBytes = 2 * kEncodedKeyBytesMax + model::kTableNameSizeMax + 256;
  return is_too_large(changes, nullptr, context.table.keeps_old_images(), kActionsMax * kLockBytes);
}

// A commit can be divided down to single changes, so each must fit whatever stream or indexes the table has by then.
bool may_outgrow_entry(const api::ItemChange& change) {
  constexpr size_t kFutureMarksBytes = 1024 * 1024;
  return is_too_large({&change, 1}, nullptr, true, kFutureMarksBytes);
}

api::EvaluatedParts evaluate_parts_of(const StepContext& context, const TransactionStepRequest& step) {
  api::EvaluatedParts parts =
      api::evaluate_parts(context.table, context.items, step.parts, context.stamp, conflicts(context, step));
  if (parts.refused) return parts;
  std::optional<api::Error> refused;
  const bool locks = step.phase == TransactionPhase::kLock;
  if (parts.too_large || exceeds_entry(context, parts.changes) ||
      (locks && std::ranges::any_of(parts.changes, may_outgrow_entry))) {
    refused = api::validation_error(
                  "Item size has exceeded the maximum allowed size: with their index keys and stream images, the "
                  "transaction's items in one partition take more than 12 MB. Use smaller transactions")
                  .error;
  } else if (context.charge) {
    refused = context.charge(parts);
  }
  if (!refused) return parts;
  parts.refused = true;
  parts.changes.clear();
  for (auto& part : parts.answer.parts) part = *refused;
  return parts;
}

bool is_too_old(const StepContext& context, const TransactionStepRequest& step) {
  return step.names->begun.micros + kAttemptMicrosMax < context.now.micros;
}

api::Evaluation too_old() { return api::service_unavailable("A step of the transaction arrived too late", 0).error; }

// --- the others' items
// ---------------------------------------------------------------------------------------------------

api::Evaluation lock(const StepContext& context, const TransactionStepRequest& step) {
  if (is_too_old(context, step)) return too_old();
  if (context.locks.full(step.parts.size())) {
    api::BatchAnswer answer = silent_parts(step);
    answer.parts.front() =
        api::Error{api::ErrorCode::kThrottling, "Too many transactions are under way in the partition", nullptr, 0};
    return api::Answer(answer_of({.state = StepState::kRefused}, std::move(answer)));
  }
  api::EvaluatedParts parts = evaluate_parts_of(context, step);
  if (parts.refused) return api::Answer(answer_of({.state = StepState::kRefused}, std::move(parts.answer)));
  std::vector<const api::ItemChange*> changes(step.parts.size());
  for (size_t i = 0; i < parts.changes.size(); ++i) changes[parts.changed_by[i]] = &parts.changes[i];
  api::Effects effects;
  StepNote note;
  for (size_t i = 0; i < step.parts.size(); ++i) {
    const std::string& key = context.keys[i];
    if (const Lock* held = context.locks.find(key)) {  // this attempt's: the request came twice
      note.locks.push_back({context.table.name, key, held->at, context.table.id});
      continue;
    }
    Lock made{step.names->transaction,
              step.names->attempt,
              context.stamp,
              step.names->begun,
              step.names->home_table,
              step.names->home_key,
              {},
              {}};
    made.home_id = step.names->home_id;
    if (const api::ItemChange* change = changes[i]) {
      made.change = change->item ? LockedChange::kPut : LockedChange::kDelete;
      if (change->item) model::append_item_payload(made.item, *change->item);
      made.item_bytes = change->size_bytes;
    } else {
      made.change = LockedChange::kNone;
    }
    note.locks.push_back({context.table.name, key, context.stamp, context.table.id});
    effects.rows.push_back({model::RowKind::kLock, key, encode_lock(key, made)});
  }
  effects.answer = answer_of(std::move(note), std::move(parts.answer));
  return effects;
}

// The index entries are those of the table as it is now: an index may have been made since the item was locked.
std::optional<api::ItemChange> change_of(const StepContext& context, const std::string& key, const Lock& lock,
                                         api::StoredItemPtr old) {
  api::ItemChange change;
  change.key = key;
  change.old_item = std::move(old);
  if (lock.change == LockedChange::kPut) {
    auto item = std::make_shared<model::Item>();
    if (!model::read_item_payload(lock.item, *item)) return std::nullopt;
    change.item = std::move(item);
    change.size_bytes = lock.item_bytes;
  }
  api::add_index_changes(context.table, change);
  return change;
}

// A lock that is not the one that is meant stays: it is a later attempt's, or was made by a late copy.
// Commits at most `most` changes; the first part of the answer is an error if any are left.
api::Evaluation commit_some(const StepContext& context, const TransactionStepRequest& step, size_t most) {
  api::Effects effects;
  api::BatchAnswer answer = silent_parts(step);
  for (size_t i = 0; i < step.parts.size(); ++i) {
    const std::string& key = context.keys[i];
    const Lock* lock = context.locks.find(key);
    if (!lock || lock->attempt != step.names->attempt || lock->at != step.locks[i].at) continue;
    if (lock->change != LockedChange::kNone) {
      if (effects.items.size() == most) {
        answer.parts.front() = api::service_unavailable("The transaction is being committed in several steps", 0).error;
        break;
      }
      auto old = context.items.get(key);
      if (!old) return std::move(old).error();
      auto change = change_of(context, key, *lock, std::move(old).value());
      if (!change) return damaged();
      effects.items.push_back(std::move(*change));
      if (step.names->decided != model::Stamp{}) effects.rows.push_back(decision_row(key, *lock, step.names->decided));
    }
    effects.rows.push_back({model::RowKind::kLock, key, std::nullopt});
  }
  effects.answer = answer_of({}, std::move(answer));
  return effects;
}

// A decided transaction cannot be refused, yet its changes may have outgrown a log entry: the table may have got a stream or
// an index since they were locked. Then some are committed, and the others stay locked until the step is repeated.
api::Evaluation commit(const StepContext& context, const TransactionStepRequest& step) {
  size_t most = step.parts.size();
  while (true) {
    api::Evaluation evaluation = commit_some(context, step, most);
    const auto* effects = std::get_if<api::Effects>(&evaluation);
    if (!effects || effects->items.size() <= 1 || !exceeds_entry(context, effects->items)) return evaluation;
    most = effects->items.size() / 2;
  }
}

api::Evaluation cancel(const StepContext& context, const TransactionStepRequest& step) {
  api::Effects effects;
  for (size_t i = 0; i < step.parts.size(); ++i) {
    const Lock* lock = context.locks.find(context.keys[i]);
    if (lock && lock->attempt == step.names->attempt)
      effects.rows.push_back({model::RowKind::kLock, context.keys[i], std::nullopt});
  }
  effects.answer = answer_of({}, silent_parts(step));
  return effects;
}

// --- at home
// -------------------------------------------------------------------------------------------------------------

// What a repetition consumes: a read of each item.
api::BatchAnswer read_answers(const StepContext& context, const TransactionStepRequest& step) {
  api::BatchAnswer answer;
  for (size_t i = 0; i < step.parts.size(); ++i) {
    const auto item = context.items.get(context.keys[i]);
    api::ItemAnswer read;
    read.capacity.read_units = api::read_units(item && *item ? (*item)->size_bytes : 0, true);
    answer.parts.emplace_back(std::move(read));
  }
  return answer;
}

// Requires that the record is decided.
StepNote decision_of(const TransactionRecord& record) {
  return {StepState::kDecided, *record.decided, record.locks, {}, record.changed};
}

// What the record says about the attempt already; nothing: it may go on.
std::optional<StepNote> settled(const TransactionStepRequest& step, const TransactionRecord& record) {
  if (record.decided) {
    if (*record.decided != step.names->attempt && record.digest != step.digest) return StepNote{.state = StepState::kMismatch};
    return decision_of(record);
  }
  if (step.claim != model::Stamp{} && step.claim <= record.revoked) return StepNote{.state = StepState::kSuperseded};
  if (record.has_given_up(step.names->call)) return StepNote{.state = StepState::kCallGivenUp};
  if (record.has_given_up(step.names->attempt) || record.given_up.size() >= kGivenUpMax)
    return StepNote{.state = StepState::kGivenUp};
  return std::nullopt;
}

api::Evaluation settled_answer(const StepContext& context, const TransactionStepRequest& step, StepNote note) {
  const bool decided = note.state == StepState::kDecided;
  return api::Answer(answer_of(std::move(note), decided ? read_answers(context, step) : silent_parts(step)));
}

api::Effects with_record(const StepContext& context, const TransactionRecord& record, api::BatchAnswer answer) {
  api::Effects effects;
  const std::string& key = context.keys.back();
  effects.rows.push_back({model::RowKind::kTransaction, key, encode_transaction_record(key, record)});
  effects.answer = std::move(answer);
  return effects;
}

void give_up(const TransactionStepRequest& step, TransactionRecord& record) {
  // A revoked claim covers the attempts under it, and takes no place in the list.
  const bool revokes = step.phase == TransactionPhase::kGiveUp && step.claim != model::Stamp{};
  if (revokes) record.revoked = std::max(record.revoked, step.claim);
  for (const TransactionId& id : {step.names->attempt, step.names->call}) {
    const bool meant = id == step.names->attempt ? !revokes : step.repeated;
    if (meant && !record.has_given_up(id) && record.given_up.size() < kGivenUpMax) record.given_up.push_back(id);
  }
}

// The verdict of kJudge is final, and kDecide evaluates everything again. So a locked item is no objection yet. Its conflict
// stays in the response, as the item's reason in case another action cancels the transaction.
void pass_locked_items(const StepContext& context, api::EvaluatedParts& parts) {
  parts.refused = false;
  for (size_t i = 0; i < parts.answer.parts.size(); ++i) {
    const bool is_locked = context.locks.find(context.keys[i]) != nullptr;
    parts.refused |= !is_locked && std::holds_alternative<api::Error>(parts.answer.parts[i]);
  }
}

api::Evaluation judge_or_decide(const StepContext& context, const TransactionStepRequest& step, TransactionRecord record) {
  if (auto note = settled(step, record)) return settled_answer(context, step, std::move(*note));
  const bool decides = step.phase == TransactionPhase::kDecide;
  if (decides && is_too_old(context, step)) return too_old();
  api::EvaluatedParts parts = evaluate_parts_of(context, step);
  // Each refused decision takes a place in the record. A client that keeps retrying with one token must not use them all up.
  const bool may_pass = !decides && step.handles_conflicts && record.given_up.size() < kGivenUpMax / 2;
  if (may_pass && parts.refused) pass_locked_items(context, parts);
  if (parts.refused) {
    api::BatchAnswer answer = answer_of({.state = StepState::kRefused}, std::move(parts.answer));
    // Remembered where another copy may come, and find that it could be done, after the locks are gone.
    const bool is_final = !decides || (step.locks.empty() && !step.repeated && !context.repeated);
    if (is_final) return api::Answer(std::move(answer));
    give_up(step, record);
    record.changed = context.stamp;
    return with_record(context, record, std::move(answer));
  }
  if (!decides) return api::Answer(answer_of({}, std::move(parts.answer)));
  api::BatchAnswer answer = answer_of({.decided = context.stamp}, std::move(parts.answer));
  record.changed = context.stamp;
  record.decided = step.names->attempt;
  record.digest = step.digest;
  record.locks = step.locks;
  record.given_up.clear();
  api::Effects effects = with_record(context, record, std::move(answer));
  effects.items = std::move(parts.changes);
  return effects;
}

// Asked by a coordinator that gives up, and by whoever holds a lock that is too old.
api::Evaluation give_up(const StepContext& context, const TransactionStepRequest& step, TransactionRecord record) {
  if (record.decided) return api::Answer(answer_of(decision_of(record), read_answers(context, step)));
  const std::pair known(record.given_up.size(), record.revoked);
  give_up(step, record);
  api::BatchAnswer answer = answer_of({.state = StepState::kGivenUp}, silent_parts(step));
  if (std::pair(record.given_up.size(), record.revoked) == known) return api::Answer(std::move(answer));
  record.changed = context.stamp;
  return with_record(context, record, std::move(answer));
}

api::Evaluation finish(const StepContext& context, const TransactionStepRequest& step, TransactionRecord record) {
  api::BatchAnswer answer = answer_of({}, silent_parts(step));
  if (record.decided != step.names->attempt || record.locks.empty()) return api::Answer(std::move(answer));
  record.locks.clear();
  return with_record(context, record, std::move(answer));
}

// The sender has found the record old as it was at `decided` (record_ages.h).
api::Evaluation forget(const StepContext& context, const TransactionStepRequest& step, const TransactionRecord& record) {
  api::BatchAnswer answer = answer_of({}, silent_parts(step));
  const bool goes = record.locks.empty() && record.changed == step.names->decided;
  if (context.record.empty() || !goes) return api::Answer(std::move(answer));
  api::Effects effects;
  effects.rows.push_back({model::RowKind::kTransaction, context.keys.back(), std::nullopt});
  effects.answer = std::move(answer);
  return effects;
}

api::Evaluation claim_token(const StepContext& context, const TransactionStepRequest& step, TransactionRecord record) {
  if (is_too_old(context, step)) return too_old();
  ClaimVerdict verdict = judge_claim(step, record.claim, context.stamp);
  api::BatchAnswer answer = answer_of(std::move(verdict.note), silent_parts(step));
  if (!verdict.claim) return api::Answer(std::move(answer));
  record.changed = context.stamp;
  record.claim = std::move(verdict.claim);
  return with_record(context, record, std::move(answer));
}

// --- reads
// ---------------------------------------------------------------------------------------------------------------

api::Evaluation read(const StepContext& context, const TransactionStepRequest& step) {
  StepNote note;
  uint64_t bytes = 0;
  const std::vector<std::optional<api::Error>> refused = conflicts(context, step);
  for (size_t i = 0; i < step.parts.size(); ++i) {
    auto item = context.items.get(context.keys[i]);
    if (!item) return std::move(item).error();
    if (*item) {
      bytes += (*item)->size_bytes;
      note.marks.push_back({(*item)->version.index, (*item)->version.ordinal, true});
    } else {
      note.marks.push_back({context.deletions.newest(context.keys[i], context.stamp.micros), 0, false});
    }
  }
  if (bytes > model::kTransactionSizeMax) return api::transaction_too_large().error;
  if (step.phase == TransactionPhase::kReadAgain) {
    api::BatchAnswer answer = silent_parts(step);
    for (size_t i = 0; i < refused.size(); ++i) {
      if (!refused[i]) continue;
      answer.parts[i] = *refused[i];
      note.state = StepState::kRefused;
    }
    return api::Answer(answer_of(std::move(note), std::move(answer)));
  }
  api::EvaluatedParts parts = api::evaluate_parts(context.table, context.items, step.parts, context.stamp, refused);
  if (parts.refused) note.state = StepState::kRefused;
  return api::Answer(answer_of(std::move(note), std::move(parts.answer)));
}

}  // namespace

api::Evaluation refuse_step(const StepContext& context, const TransactionStepRequest& step, api::Error error) {
  if (context.record.empty()) return error;
  const auto record = decode_transaction_record(context.keys.back(), context.record);
  if (!record) return damaged();
  if (auto note = settled(step, *record)) return settled_answer(context, step, std::move(*note));
  return error;
}

api::Evaluation evaluate_step(const StepContext& context, const TransactionStepRequest& step) {
  STATOR_ASSERT(context.keys.size() == step.items() + (step.has_record() ? 1 : 0), "a key an item, and the record's");
  TransactionRecord record;
  if (step.has_record() && !context.record.empty()) {
    auto stored = decode_transaction_record(context.keys.back(), context.record);
    if (!stored) return damaged();
    record = std::move(*stored);
  }
  switch (step.phase) {
    case TransactionPhase::kLock:
      return lock(context, step);
    case TransactionPhase::kJudge:
    case TransactionPhase::kDecide:
      return judge_or_decide(context, step, std::move(record));
    case TransactionPhase::kCommit:
      return commit(context, step);
    case TransactionPhase::kCancel:
      return cancel(context, step);
    case TransactionPhase::kGiveUp:
      return give_up(context, step, std::move(record));
    case TransactionPhase::kInquire:
      return api::Answer(answer_of(record.decided ? decision_of(record) : StepNote{}, silent_parts(step)));
    case TransactionPhase::kFinish:
      return finish(context, step, std::move(record));
    case TransactionPhase::kForget:
      return forget(context, step, record);
    case TransactionPhase::kClaim:
      return claim_token(context, step, std::move(record));
    case TransactionPhase::kRead:
    case TransactionPhase::kReadAgain:
      return read(context, step);
    case TransactionPhase::kDrained:  // answered by the partition's upkeep
      break;
  }
  return api::internal_error("An unknown step of a transaction").error;
}

}  // namespace stator::cluster
