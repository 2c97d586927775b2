// A row and its share of the budget have one owner, so the share lasts as long as the overlay or an answer has the row.
#include "actors/replica/row_memory.h"

#include <utility>

#include "net/gateway/answer_cost.h"
#include "os/mutex.h"

namespace stator::actors {
namespace {

// This holds the 4 MB of items that DynamoDB allows a transaction even if they are lists of nulls, and a hundred of the largest
// items that consist of long values. It is the same on all nodes, so that a transaction does not depend on who leads.
constexpr uint64_t kLoadedRowsBytesMax = uint64_t{128} << 20U;
// Rows of up to kSmallRowBytes have this much more, so that large ones do not keep ordinary writes out.
constexpr uint64_t kSmallRowsReserveBytes = uint64_t{16} << 20U;
constexpr uint64_t kSmallRowBytes = uint64_t{64} * 1024;
constexpr uint64_t kUncountedRowBytes = 4096;

}  // namespace

struct RowMemory::Total {
  explicit Total(std::shared_ptr<os::MemoryBudget> requests) : charge(std::move(requests)) {}

  bool take(uint64_t decoded, uint64_t size, bool required) {
    const os::MutexLock lock(mutex);
    const uint64_t limit = kLoadedRowsBytesMax + (decoded <= kSmallRowBytes ? kSmallRowsReserveBytes : 0);
    if (!required && decoded_bytes + decoded > limit) return false;
    // Some writes must always get on, or those that wait for their rows could fill the budget and all be refused.
    if (required || charge.bytes() < charge.budget()->bytes_max() / 8) {
      charge.grow(size);
    } else if (!charge.try_grow_or_alone(size)) {
      return false;
    }
    decoded_bytes += decoded;
    return true;
  }
  void give_back(uint64_t decoded, uint64_t size) {
    const os::MutexLock lock(mutex);
    decoded_bytes -= decoded;
    charge.shrink(size);
  }

  os::Mutex mutex;
  uint64_t decoded_bytes GUARDED_BY(mutex) = 0;
  // By the items' sizes. Counted as decoded, the rows of one legal transaction could leave no room for its own response.
  os::MemoryCharge charge GUARDED_BY(mutex);
};

RowMemory::RowMemory(std::shared_ptr<os::MemoryBudget> requests) : total_(std::make_shared<Total>(std::move(requests))) {}

uint64_t RowMemory::bytes_of(const api::StoredItemPtr& row) {
  if (row == nullptr) return 0;
  api::ItemAnswer shown;
  shown.item = {row, &row->item};
  const uint64_t bytes = net::answer_cost(shown);
  return bytes > kUncountedRowBytes ? bytes : 0;
}

api::Result<api::StoredItemPtr> RowMemory::hold(api::StoredItemPtr row, uint64_t bytes, bool required) const {
  if (!total_->take(bytes, row->size_bytes, required)) {
    return api::service_unavailable(
        "The items that writes and transactions have loaded take too much of this node's memory. Retry, or put fewer "
        "large items into one transaction",
        100);
  }
  const api::StoredItem* item = row.get();
  return api::StoredItemPtr(
      item, [row = std::move(row), total = total_, bytes](const api::StoredItem*) { total->give_back(bytes, row->size_bytes); });
}

}  // namespace stator::actors
