// RowMemory: bounds the memory of the items that a node's leaders have loaded for writes and transactions. A short request can
// name a hundred items, and one of many small values takes 10 MB once it is decoded. Copies share the bound. Thread-safe.
#pragma once

#include <cstdint>
#include <memory>

#include "api/error.h"
#include "api/view.h"
#include "os/memory_budget.h"

namespace stator::actors {

class RowMemory {
 public:
  // All rows together count in `requests` like one request.
  explicit RowMemory(std::shared_ptr<os::MemoryBudget> requests);

  // The memory that the row takes; 0 if it is too little to count.
  static uint64_t bytes_of(const api::StoredItemPtr& row);

  // Returns a pointer to the same row, which counts as `bytes` until its last copy is gone. Fails with ServiceUnavailable where
  // there is no room, unless the row is `required`.
  api::Result<api::StoredItemPtr> hold(api::StoredItemPtr row, uint64_t bytes, bool required) const;

 private:
  struct Total;
  std::shared_ptr<Total> total_;
};

}  // namespace stator::actors
