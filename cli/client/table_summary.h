// A table's settings as indented lines, for `stator table describe`, `stator sql` and `stator init --dry-run`. Pure.
#pragma once

#include <string>
#include <string_view>

#include "cli/server_names.h"
#include "server/init/table_steps.h"

namespace stator::cli {

// Returns no line for an empty value.
std::string summary_line(std::string_view label, const std::string& value);

std::string table_summary(const TableState& state);
// The same for a table that exists, with its name, status and size.
std::string live_table_summary(const TableState& state);

}  // namespace stator::cli
