// Finds the locks that a read meets, and chooses between the stored item and the lock's.
#include "cluster/transactions/locked_read.h"

#include <algorithm>
#include <utility>

#include "cluster/transactions/transaction.h"
#include "model/item_codec.h"
#include "model/table.h"

namespace stator::cluster {
namespace {

api::Failure damaged_lock() { return api::internal_error("A transaction's lock on the item is damaged"); }

api::Result<std::optional<Lock>> read_stored_lock(std::string_view key, const LockedRead::LockRows& rows) {
  auto row = rows(key);
  if (!row.ok()) return api::Failure(std::move(row.error()));
  if (!*row) return std::optional<Lock>();
  std::optional<Lock> lock = decode_lock(key, **row);
  if (!lock) return damaged_lock();
  return lock;
}

}  // namespace

api::Result<void> LockedRead::find_lock(const model::Table& table, const std::string& key, const LockRows& rows) {
  auto found = read_stored_lock(key, rows);
  if (!found.ok()) return api::Failure(std::move(found.error()));
  const std::optional<Lock>& lock = *found;
  if (!lock || lock->change == LockedChange::kNone) return {};
  auto inquiry = std::ranges::find_if(inquiries_, [&](const Inquiry& known) { return known.names->attempt == lock->attempt; });
  if (inquiry == inquiries_.end())
    inquiry = inquiries_.insert(inquiry, {std::make_shared<const api::TransactionNames>(names_of_lock(*lock)), {}});
  inquiry->locks.push_back({table.name, key, lock->at, table.id});
  return {};
}

api::Result<void> LockedRead::on_response(size_t inquiry, const api::Result<api::Answer>& response) {
  if (!response.ok()) {
    if (response.error().code != api::ErrorCode::kResourceNotFound) return api::Failure(response.error());
    needs_confirmation_ = true;  // the home's table was dropped, after everything that it had decided was committed
    return {};
  }
  const auto* parts = std::get_if<api::BatchAnswer>(&*response);
  const std::optional<StepNote> note = parts != nullptr ? decode_step_note(parts->note) : std::nullopt;
  if (!note) return api::internal_error("The response about the transaction that has locked the item cannot be read");
  const TransactionId& attempt = inquiries_[inquiry].names->attempt;
  for (const LockName& lock : inquiries_[inquiry].locks) {
    if (is_committed(*note, attempt, lock)) {
      decided_[lock.key] = {attempt, lock.at};
    } else if (note->state == StepState::kDecided) {
      needs_confirmation_ = true;  // the record has forgotten the lock, or a late copy of kLock made it
    }
  }
  return {};
}

api::Result<api::StoredItemPtr> LockedRead::View::get(std::string_view key) const {
  const auto decided = read_.decided_.find(key);
  if (decided == read_.decided_.end()) return stored_.get(key);
  auto found = read_stored_lock(key, rows_);
  if (!found.ok()) return api::Failure(std::move(found.error()));
  const std::optional<Lock>& lock = *found;
  if (!lock || lock->attempt != decided->second.attempt || lock->at != decided->second.at) return stored_.get(key);
  if (lock->change == LockedChange::kDelete) return api::StoredItemPtr();
  auto after = std::make_shared<api::StoredItem>();
  if (!model::read_item_payload(lock->item, after->item)) return damaged_lock();
  after->size_bytes = lock->item_bytes;
  return api::StoredItemPtr(std::move(after));
}

api::Result<void> LockedRead::View::scan(const model::KeyRange& range, bool /*forward*/, const Visitor& visit) const {
  auto item = get(range.from);
  if (!item.ok()) return api::Failure(std::move(item.error()));
  if (*item) visit(range.from, {model::PackedItem((*item)->item).payload(), (*item)->size_bytes});
  return {};
}

}  // namespace stator::cluster
