// `stator diff TABLE [OTHER]`: prints the items in which two tables differ, or a table and its earlier state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "model/ids.h"
#include "server/settings/config.h"

namespace stator::cli {

struct DiffCommand {
  std::string table;
  std::string other;
  ServiceOptions service;
  ServiceOptions to;               // of `other`; without an endpoint, it is on the same server
  std::optional<model::Stamp> at;  // of `table`
  uint32_t parallel = 4;
  uint64_t read_capacity = 0;  // units per second for each table; 0 means no limit
  bool json = false;
};

model::Result<DiffCommand, Message> read_diff_command(const std::vector<std::string>& arguments, std::string_view program);

// Returns the exit code of diff(1): 0 if the items are equal, 1 if they differ, and 2 after any error.
int run_diff(const DiffCommand& command);

}  // namespace stator::cli
