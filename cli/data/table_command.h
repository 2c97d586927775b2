// `stator table list | describe | create | update | delete` (docs/develop/tables.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/service_error.h"
#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

enum class TableVerb : uint8_t { kList, kDescribe, kCreate, kUpdate, kDelete };

struct TableCommand {
  TableVerb verb = TableVerb::kList;
  std::string table;
  // The values of the flags with these names; each is empty if its flag was not given.
  std::string key, sort_key, stream, ttl, recovery, insights, deletion_protection;
  std::vector<std::string> indexes, local_indexes, dropped_indexes;
  bool json = false;
  ServiceOptions service;
};

model::Result<TableCommand, Message> read_table_command(const std::vector<std::string>& arguments, std::string_view program);

// Returns the exit code.
int run_table(const TableCommand& command);

// Returns the server's message, or the remedy if the table does not exist.
std::string table_error_text(const std::string& table, const api::ServiceError& error);

}  // namespace stator::cli
