// The limit on the work of conditions in writes. They are evaluated by the partition's leader, which does nothing else
// meanwhile. Pure.
#pragma once

#include "api/expressions/condition_cost.h"
#include "api/operations/items/write_operation.h"

namespace stator::api {

// The work of the write's condition on the item, which may be null.
inline uint64_t condition_work(const WriteRequest& write, const StoredItemPtr& item) {
  return write.condition ? expressions::condition_cost(*write.condition).work(1, item ? item->size_bytes : 0) : 0;
}

inline Error too_much_condition_work() {
  return validation_error(
             "The conditions of this request would compare more than 128 MB. Use fewer comparisons of large attributes, or "
             "smaller transactions")
      .error;
}

}  // namespace stator::api
