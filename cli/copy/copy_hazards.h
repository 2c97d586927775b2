// Finds the setups in which a copy does harm. A running copy marks its target with a tag, which a copy in the opposite direction
// finds at its source, on whichever machine it runs. The calls block.
#pragma once

#include <string_view>

#include "cli/copy/copied_table.h"

namespace stator::cli {

inline constexpr std::string_view kCopyMarkPrefix = "stator-copy-from-";

// These require that the target exists. Removing the mark works after a cancellation too, and prints a warning if it fails.
CopyResult<> mark_copy_target(CopyClient& target, const CopiedTable& table, bool repairs);
void unmark_copy_target(const Server& target, const CopiedTable& table);
bool has_running_copy(CopyClient& target, const CopiedTable& table);

// Fails if the target is being copied to the source. Prints a warning and returns false if the source does not tell.
CopyResult<bool> check_no_opposite_copy(CopyClient& source, const CopiedTable& table);

// Fails if another process on this machine makes the same copy, or repairs its target. Only warns of one elsewhere, which may
// have been killed. A copy that `resumes` looks only for a repair, since it may find the mark of its own killed run.
CopyResult<> check_no_second_copy(CopyClient& target, const CopiedTable& table, bool resumes);

// Fails if a copy or another repair writes to the target, on whichever machine. REQUIRES: the target exists.
CopyResult<> check_repair_is_alone(CopyClient& target, const CopiedTable& table);

// Prints who will receive the writes to the target as changes. Returns whether a trigger is known to be among them.
bool warn_of_stream_readers(CopyClient& target, const CopiedTable& table);

}  // namespace stator::cli
