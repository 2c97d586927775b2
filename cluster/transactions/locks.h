// Locks: the items of a partition that transactions under way hold (docs/internals/transactions.md), by key. Every replica keeps
// those that are applied, so that a new leader has them before it serves; the leader has what it proposed on top. Pure; belongs
// to one replica.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/transactions/transaction_rows.h"
#include "model/row_kind.h"
#include "raft/entry.h"

namespace stator::cluster {

// A partition. More are refused: ThrottlingError.
inline constexpr size_t kLocksMax = 10'000;
inline constexpr size_t kLockBytesMax = 64 * 1024 * 1024;

class Locks {
 public:
  // As of the newest proposal, on the leader; elsewhere as applied. Null: the item is free. Valid until the next change.
  const Lock* find(std::string_view key) const;
  bool empty() const { return applied_.empty() && proposed_.empty(); }
  size_t size() const { return applied_.size() + proposed_.size(); }  // at least as many as there are
  size_t bytes() const { return bytes_; }
  bool full(size_t more) const { return size() + more > kLocksMax || bytes_ > kLockBytesMax; }
  // The newest proposal that made or ended the item's lock; 0: none that is not applied.
  raft::Index newest_proposal(std::string_view key) const;
  // Has the filter_bit() of every item whose lock is applied, or may still be in the store. Reads of other items skip its row.
  uint64_t filter() const { return filter_; }
  static uint64_t filter_bit(std::string_view key) { return uint64_t{1} << (std::hash<std::string_view>{}(key) % 64); }

  // The leader's: the entry at `index` will write this row of kind kLock, which it made itself.
  void propose(const model::RowWrite& row, raft::Index index);
  // Every replica's: the entry at `index` did. False where the row is damaged.
  bool apply(const model::RowWrite& row, raft::Index index);
  // The store has all entries up to `index`.
  void stored(raft::Index index);
  // The leadership is lost.
  void step_down() { proposed_.clear(); }
  // The split at `index` took away the items from `at` on.
  void cut(std::string_view at, raft::Index index);
  void clear();

  // Calls visit(key, lock) for each that is applied.
  template <class Visit>
  void visit(Visit visit) const {
    for (const auto& [key, lock] : applied_) visit(key, *lock);
  }

 private:
  using LockPtr = std::shared_ptr<const Lock>;
  struct Proposed {
    raft::Index index = 0;
    LockPtr lock;  // null: it goes
  };
  std::map<std::string, LockPtr, std::less<>> applied_;
  std::map<std::string, Proposed, std::less<>> proposed_;
  uint64_t filter_ = 0;
  raft::Index removed_at_ = 0;  // the newest entry that removed locks, until the filter has been rebuilt without them
  size_t bytes_ = 0;            // of applied_
};

}  // namespace stator::cluster
