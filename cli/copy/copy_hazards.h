// Finds the setups in which a copy does harm. A running copy marks its target with a tag, which a copy in the opposite direction
// finds at its source, on whichever machine it runs. The calls block.
#pragma once

#include <string_view>

#include "cli/copy/copied_table.h"

namespace stator::cli {

inline constexpr std::string_view kCopyMarkPrefix = "stator-copy-from-";

std::string copy_mark_key(const TableState& source);
// Returns the value of this process's marks.
std::string own_copy_mark(bool repairs);
bool is_repair_mark(const std::string& mark);
// Whether this process can tell if the one that set the mark is still running.
bool is_local_copy_mark(const std::string& mark);

// Returns the value of the mark on `to`. It is empty unless another process may be copying `from` there.
model::Result<std::string, ServiceError> find_copy_mark(ClusterApi& client, const TableState& from, const TableState& to);

// These require that the target exists. `replaced` is what find_copy_mark() returned before this process set its mark.
CopyResult<> mark_copy_target(CopyClient& target, const CopiedTable& table, bool repairs);
// Whether the target shows neither this process's mark nor a later one.
bool is_copy_mark_pending(CopyClient& target, const CopiedTable& table, bool repairs, const std::string& replaced);
// Leaves a later mark alone. It works after a cancellation too, and prints a warning if it fails.
void unmark_copy_target(const Server& target, const CopiedTable& table, const std::string& replaced);
bool has_running_copy(CopyClient& target, const CopiedTable& table);

// Prints who will receive the writes to the target as changes. Returns whether a trigger is known to be among them.
bool warn_of_stream_readers(CopyClient& target, const CopiedTable& table);

}  // namespace stator::cli
