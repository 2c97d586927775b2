// Which inputs of a replica may make its turn long, because they bring large items or costly conditions. A thread that serves
// other requests leaves such a turn to the replica's actor (turns.h).
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "actors/replica/replica_input.h"
#include "api/expressions/condition_cost.h"
#include "api/internal/bulk_window.h"
#include "api/internal/transaction_step.h"
#include "api/operations/items/put_item.h"

namespace stator::actors {

// An item of this size takes about a millisecond to decode, copy and encode if it consists of the smallest values.
inline constexpr uint32_t kLargeItemBytes = 32 * 1024;
inline constexpr uint64_t kLongConditionWork = uint64_t{512} * 1024;

inline bool is_large_row(const LoadedRow& loaded) {
  return loaded.row.ok() && *loaded.row != nullptr &&
         ((*loaded.row)->size_bytes > kLargeItemBytes || (*loaded.row)->row.size() > kLargeItemBytes);
}

inline bool is_large_put(const api::RequestPtr& request) {
  return request->operation == &api::kPutItem && static_cast<const api::PutItemRequest&>(*request).size_bytes > kLargeItemBytes;
}

// The work of the request's condition on any item that is not large.
inline uint64_t condition_work_on_small_item(const api::RequestPtr& request) {
  const auto* write = dynamic_cast<const api::WriteRequest*>(request.get());
  return write != nullptr && write->condition ? expressions::condition_cost(*write->condition).work(1, kLargeItemBytes) : 0;
}

inline bool is_long_write(std::span<const api::RequestPtr> parts) {
  uint64_t work = 0;
  for (const api::RequestPtr& part : parts) work += condition_work_on_small_item(part);
  return work > kLongConditionWork || std::ranges::any_of(parts, is_large_put);
}

inline bool is_long_input(const ReplicaInput& input) {
  if (const auto* loaded = std::get_if<RowsLoaded>(&input)) return std::ranges::any_of(loaded->rows, is_large_row);
  const auto* write = std::get_if<WriteCall>(&input);
  if (write == nullptr || write->request == nullptr) return false;
  if (write->request->operation == &api::kBulkWindow) return true;
  if (write->request->operation != &api::kTransactionStep) return is_long_write({&write->request, 1});
  return is_long_write(static_cast<const api::TransactionStepRequest&>(*write->request).parts);
}

}  // namespace stator::actors
