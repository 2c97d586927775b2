// Locks as applied, and as proposed.
#include "cluster/transactions/locks.h"

#include "model/assert.h"

namespace stator::cluster {

const Lock* Locks::find(std::string_view key) const {
  if (const auto proposed = proposed_.find(key); proposed != proposed_.end()) return proposed->second.lock.get();
  const auto applied = applied_.find(key);
  return applied == applied_.end() ? nullptr : applied->second.get();
}

void Locks::propose(const model::RowWrite& row, raft::Index index) {
  LockPtr lock;
  if (row.value) {
    auto decoded = decode_lock(row.key, *row.value);
    STATOR_ASSERT(decoded.has_value(), "what was written here can be read");
    lock = std::make_shared<const Lock>(std::move(*decoded));
  }
  proposed_.insert_or_assign(row.key, Proposed{index, std::move(lock)});
}

raft::Index Locks::newest_proposal(std::string_view key) const {
  const auto proposed = proposed_.find(key);
  return proposed == proposed_.end() ? 0 : proposed->second.index;
}

bool Locks::apply(const model::RowWrite& row, raft::Index index) {
  LockPtr lock;
  const auto proposed = proposed_.find(row.key);
  if (proposed != proposed_.end() && proposed->second.index <= index) {
    if (row.value) lock = std::move(proposed->second.lock);
    proposed_.erase(proposed);
  }
  if (row.value && !lock) {  // a follower's; or one that went again in the same entry
    auto decoded = decode_lock(row.key, *row.value);
    if (!decoded) return false;
    lock = std::make_shared<const Lock>(std::move(*decoded));
  }
  const auto known = applied_.find(row.key);
  if (known != applied_.end()) {
    bytes_ -= known->second->bytes();
    applied_.erase(known);
  }
  if (!lock) {
    removed_at_ = index;
    return true;
  }
  filter_ |= filter_bit(row.key);
  bytes_ += lock->bytes();
  applied_.emplace(row.key, std::move(lock));
  return true;
}

void Locks::stored(raft::Index index) {
  if (removed_at_ == 0 || index < removed_at_) return;
  removed_at_ = 0;
  filter_ = 0;
  for (auto lock = applied_.begin(); lock != applied_.end() && filter_ != UINT64_MAX; ++lock) filter_ |= filter_bit(lock->first);
}

void Locks::cut(std::string_view at, raft::Index index) {
  removed_at_ = index;
  proposed_.erase(proposed_.lower_bound(at), proposed_.end());
  for (auto lock = applied_.lower_bound(at); lock != applied_.end(); lock = applied_.erase(lock)) bytes_ -= lock->second->bytes();
}

void Locks::clear() {
  applied_.clear();
  proposed_.clear();
  bytes_ = 0;
}

}  // namespace stator::cluster
