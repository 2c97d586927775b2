// Tells apart the commands that read several rows (Command::keys): steps of transactions, loads, and windows of bulk puts. Pure.
#pragma once

#include "api/internal/bulk_window.h"
#include "api/internal/load_rows.h"
#include "api/internal/transaction_step.h"
#include "cluster/log/command.h"

namespace stator::cluster {

inline bool is_load(const Command& command) { return command.request && command.request->operation == &api::kLoadRows; }
inline bool is_bulk(const Command& command) { return command.keys && command.request->operation == &api::kBulkWindow; }

inline const api::TransactionStepRequest& step_of(const Command& command) {
  return static_cast<const api::TransactionStepRequest&>(*command.request);
}
inline const api::BulkWindowRequest& window_of(const Command& command) {
  return static_cast<const api::BulkWindowRequest&>(*command.request);
}

// How many of the rows are items. The other one is a transaction's record.
inline size_t items_of(const Command& command) {
  return is_load(command) || is_bulk(command) ? command.keys->size() : step_of(command).parts.size();
}

}  // namespace stator::cluster
