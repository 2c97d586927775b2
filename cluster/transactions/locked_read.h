// LockedRead: a consistent read of items that transactions have locked. A transaction takes effect when its home decides it,
// which is earlier than the commit of its locks, so the read inquires at each home and shows the items before or after the
// transaction accordingly (docs/internals/transactions.md). It keeps only the names of the locks. Pure; one thread at a time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/answer.h"
#include "api/view.h"
#include "cluster/transactions/transaction_rows.h"

namespace stator::cluster {

class LockedRead {
 public:
  // Reads an item's row of kind kLock from the store. The leader's Locks would not do, because they run ahead of the items.
  using LockRows = std::function<api::Result<std::optional<std::string>>(std::string_view key)>;

  // The locks of one attempt, about which its home is sent kInquire.
  struct Inquiry {
    std::shared_ptr<const api::TransactionNames> names;
    std::vector<LockName> locks;
  };

  // Shows the items that the read returns. It reads each lock again, and does so before the item, which the commit replaces in
  // the same write. REQUIRES: `stored` is no snapshot; it and `read` outlive the view.
  class View final : public api::ItemView {
   public:
    View(const LockedRead& read, const api::ItemView& stored, LockRows rows)
        : read_(read), stored_(stored), rows_(std::move(rows)) {}

    api::Result<api::StoredItemPtr> get(std::string_view key) const override;
    // REQUIRES: the range has no item but the one whose key it begins with.
    api::Result<void> scan(const model::KeyRange& range, bool forward, const Visitor& visit) const override;
    api::Result<void> scan_local(const model::KeyRange& range, bool forward, const Visitor& visit) const override {
      return stored_.scan_local(range, forward, visit);
    }

   private:
    const LockedRead& read_;
    const api::ItemView& stored_;
    const LockRows rows_;
  };

  // Looks for a lock that would change the item. REQUIRES: the read has been confirmed, and the item has not been read yet.
  api::Result<void> find_lock(const model::Table& table, const std::string& key, const LockRows& rows);
  const std::vector<Inquiry>& inquiries() const { return inquiries_; }
  // Takes the response to one of them. An error fails the read.
  api::Result<void> on_response(size_t inquiry, const api::Result<api::Answer>& response);
  // Whether the leader has to confirm the read once more, without a voucher, before the items are read. A lock may have been
  // committed under another leader, and this replica would still have the item from before.
  bool needs_confirmation() const { return needs_confirmation_; }

 private:
  struct Decided {
    TransactionId attempt{};
    model::Stamp at;
  };

  std::vector<Inquiry> inquiries_;
  std::map<std::string, Decided, std::less<>> decided_;  // the locks that will be committed, by key
  bool needs_confirmation_ = false;
};

}  // namespace stator::cluster
