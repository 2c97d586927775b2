// Sends the writes of a confirmed UndoPlan, several at a time. An item that has changed since the plan was made is judged again,
// and its conflict is printed. Blocking.
#pragma once

#include <atomic>
#include <cstdint>

#include "cli/undo/undo_plan.h"

namespace stator::cli {

struct UndoProgress {
  std::atomic<uint64_t> written = 0;
  std::atomic<uint64_t> conflicts = 0;  // that the plan did not have
};

// `progress` is also right after an error.
CopyResult<> write_undo_plan(const UndoScope& scope, const UndoPlan& plan, CopySide& server, UndoProgress& progress);

}  // namespace stator::cli
