// Finds the locks that a read meets, and those among them that it has to commit.
#include "cluster/transactions/locked_read.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cluster/transactions/transaction.h"

namespace stator::cluster {

api::Result<void> LockedRead::find_lock(const model::Table& table, const std::string& key, const LockRows& rows,
                                        model::Stamp at) {
  auto row = rows(key);
  if (!row.ok()) return api::Failure(std::move(row.error()));
  const std::optional<std::string>& value = *row;
  if (!value) return {};
  const std::optional<Lock> lock = decode_lock(key, *value);
  if (!lock) return api::internal_error("A transaction's lock on the item is damaged");
  if (lock->change == LockedChange::kNone) return {};
  if (at != model::Stamp{} && at != lock->at) return {};
  const auto known = std::ranges::find_if(steps_, [&](const Step& step) { return step.names->attempt == lock->attempt; });
  const auto inquiry = static_cast<size_t>(known - steps_.begin());
  if (known == steps_.end()) {
    const auto names = std::make_shared<const api::TransactionNames>(names_of_lock(*lock));
    steps_.push_back({api::TransactionPhase::kInquire, names, {names->home()}});
    locks_.emplace_back();
  }
  locks_[inquiry].push_back({table.name, key, lock->at, table.id});
  return {};
}

api::Result<LockedRead> LockedRead::remaining(const model::Table& table, const LockRows& rows) const {
  LockedRead rest;
  for (const std::vector<LockName>& locks : locks_) {
    for (const LockName& lock : locks) {
      if (auto found = rest.find_lock(table, lock.key, rows, lock.at); !found.ok()) return api::Failure(found.error());
    }
  }
  return rest;
}

api::Result<void> LockedRead::on_responses(const Responses& responses) {
  const std::vector<Step> sent = std::exchange(steps_, {});
  for (size_t i = 0; i < sent.size(); ++i) {
    const api::Result<api::Answer>& response = responses[i];
    if (!response.ok() && response.error().code != api::ErrorCode::kResourceNotFound) return api::Failure(response.error());
    // A home's table is dropped only after everything that it has decided is committed.
    if (!response.ok() || sent[i].phase == api::TransactionPhase::kCommit) {
      needs_confirmation_ = true;
      continue;
    }
    const std::optional<StepNote> note = step_note_of(response);
    if (!note) return api::internal_error("The response about the transaction that has locked the item cannot be read");
    if (note->state != StepState::kDecided) continue;
    needs_confirmation_ = true;  // also if the record has forgotten the lock, or a late copy of kLock made it
    const api::TransactionNames& names = *sent[i].names;
    std::vector<LockName> decided;
    std::ranges::copy_if(locks_[i], std::back_inserter(decided),
                         [&](const LockName& lock) { return is_committed(*note, names.attempt, lock); });
    if (decided.empty()) continue;
    const TransactionSend commit{api::TransactionPhase::kCommit, 0, {}, names.attempt, note->decided};
    steps_.push_back({commit.phase, names_of_send(commit, names), std::move(decided)});
  }
  return {};
}

}  // namespace stator::cluster
