// Which inputs of a replica may make its turn long, because they bring large items or batches, costly conditions or the rows
// of a job. A thread that serves other requests leaves such a turn to a worker (turns.h).
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "actors/replica/replica_input.h"
#include "api/expressions/condition_cost.h"
#include "api/internal/transaction_step.h"
#include "api/operations/items/put_item.h"

namespace stator::actors {

// An item of this size takes about a millisecond to decode, copy and encode if it consists of the smallest values.
inline constexpr uint32_t kLargeItemBytes = 32 * 1024;
inline constexpr uint64_t kLongConditionWork = uint64_t{512} * 1024;
// Loaders send many such batches at once, and together these hold a thread for milliseconds.
inline constexpr uint64_t kLargeBatchBytes = uint64_t{8} * 1024;

inline bool is_large_row(const LoadedRow& loaded) {
  return loaded.row.ok() && *loaded.row != nullptr &&
         ((*loaded.row)->size_bytes > kLargeItemBytes || (*loaded.row)->row.size() > kLargeItemBytes);
}

inline bool is_long_write(std::span<const api::RequestPtr> parts) {
  uint64_t work = 0;  // of the conditions, on any items that are not large
  for (const api::RequestPtr& part : parts) {
    const auto* write = dynamic_cast<const api::WriteRequest*>(part.get());
    if (write == nullptr) continue;
    if (write->put_bytes() > kLargeItemBytes) return true;
    if (write->condition) work += expressions::condition_cost(*write->condition).work(1, kLargeItemBytes);
  }
  return work > kLongConditionWork;
}

inline bool is_long_input(const ReplicaInput& input) {
  if (const auto* loaded = std::get_if<RowsLoaded>(&input)) return std::ranges::any_of(loaded->rows, is_large_row);
  const auto* write = std::get_if<WriteCall>(&input);
  if (write == nullptr) return false;
  if (write->in_large_batch) return true;
  if (const auto* one = std::get_if<cluster::action::ClientWrite>(&write->action)) return is_long_write({&one->request, 1});
  if (const auto* step = std::get_if<cluster::action::TransactionStep>(&write->action))
    return is_long_write(step->request->parts);
  // Even a small load counts, because the kernel runs a thread promptly only while it has not used up its share of the CPU.
  return std::holds_alternative<cluster::action::BulkWindow>(write->action) ||
         std::holds_alternative<cluster::action::Load>(write->action);
}

}  // namespace stator::actors
