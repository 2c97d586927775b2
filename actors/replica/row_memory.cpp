// A row and its share of the budget have one owner, so the share lasts as long as the overlay or an answer has the row.
#include "actors/replica/row_memory.h"

#include <utility>

#include "net/gateway/answer_cost.h"
#include "net/http/memory_budget.h"

namespace stator::actors {
namespace {

// This holds the 4 MB of items that DynamoDB allows a transaction even if they are lists of nulls, and a hundred of the largest
// items that consist of long values. It is the same on all nodes, so that a transaction does not depend on who leads.
constexpr uint64_t kLoadedRowsBytesMax = uint64_t{128} << 20U;
// Rows of up to kSmallRowBytes have this much more, so that large ones do not keep ordinary writes out.
constexpr uint64_t kSmallRowsReserveBytes = uint64_t{16} << 20U;
constexpr uint64_t kSmallRowBytes = uint64_t{64} * 1024;
constexpr uint64_t kUncountedRowBytes = 4096;

class HeldRow {
 public:
  // Requires that `bytes` were taken from the budget.
  HeldRow(api::StoredItemPtr row, std::shared_ptr<net::MemoryBudget> budget, uint64_t bytes)
      : row_(std::move(row)), budget_(std::move(budget)), bytes_(bytes) {}
  HeldRow(const HeldRow&) = delete;
  HeldRow& operator=(const HeldRow&) = delete;
  ~HeldRow() { budget_->give_back(bytes_); }

 private:
  const api::StoredItemPtr row_;
  const std::shared_ptr<net::MemoryBudget> budget_;
  const uint64_t bytes_;
};

}  // namespace

RowMemory::RowMemory() : budget_(std::make_shared<net::MemoryBudget>(kLoadedRowsBytesMax + kSmallRowsReserveBytes)) {}

uint64_t RowMemory::bytes_of(const api::StoredItemPtr& row) {
  if (row == nullptr) return 0;
  api::ItemAnswer shown;
  shown.item = {row, &row->item};
  const uint64_t bytes = net::answer_cost(shown);
  return bytes > kUncountedRowBytes ? bytes : 0;
}

api::Result<api::StoredItemPtr> RowMemory::hold(api::StoredItemPtr row, uint64_t bytes, bool required) const {
  if (required) {
    budget_->take(bytes);
  } else if ((bytes > kSmallRowBytes && !budget_->has_room(bytes + kSmallRowsReserveBytes)) || !budget_->try_take(bytes)) {
    return api::service_unavailable(
        "The items that writes and transactions have loaded take more than 128 MB of this node's memory. Retry, or put fewer "
        "large items into one transaction",
        100);
  }
  const api::StoredItem* item = row.get();
  return api::StoredItemPtr(std::make_shared<const HeldRow>(std::move(row), budget_, bytes), item);
}

}  // namespace stator::actors
