// LockedRead: a consistent read of items that transactions have locked. A transaction takes effect when its home decides it,
// which is earlier than the commit of its locks. So the read inquires at each home, and commits the locks that are decided. It
// then reads the stored items, as every other reader does, so no later read can return older ones
// (docs/internals/transactions.md). Pure; one thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/answer.h"
#include "cluster/transactions/transaction_rows.h"
#include "model/table.h"

namespace stator::cluster {

class LockedRead {
 public:
  // Reads an item's row of kind kLock from the store. The leader's Locks would not do, because they run ahead of the items.
  using LockRows = std::function<api::Result<std::optional<std::string>>(std::string_view key)>;

  // A step about items, by their keys.
  struct Step {
    api::TransactionPhase phase = api::TransactionPhase::kInquire;
    std::shared_ptr<const api::TransactionNames> names;
    std::vector<LockName> items;
  };
  using Responses = std::vector<api::Result<api::Answer>>;

  // Looks for a lock that would change the item. REQUIRES: the read has been confirmed, and the item has not been read yet.
  // With `at`, only the lock of that name counts.
  api::Result<void> find_lock(const model::Table& table, const std::string& key, const LockRows& rows, model::Stamp at = {});
  // For after an error: a read of those of these locks that the store still has. It has the outcome of the others.
  api::Result<LockedRead> remaining(const model::Table& table, const LockRows& rows) const;
  // What has to be sent next. Once it is empty, the items can be read.
  const std::vector<Step>& steps() const { return steps_; }
  // Takes a response for each of steps(), and replaces them. After an error the items must not be read.
  api::Result<void> on_responses(const Responses& responses);
  // Whether the leader has to confirm the read once more, without a voucher, before the items are read. A lock may have been
  // committed under another leader, and this replica would still have the item from before.
  bool needs_confirmation() const { return needs_confirmation_; }

 private:
  std::vector<Step> steps_;
  std::vector<std::vector<LockName>> locks_;  // of each inquiry's attempt
  bool needs_confirmation_ = false;
};

}  // namespace stator::cluster
