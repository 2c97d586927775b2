// `stator sql ...`: its command line to one plain struct. Pure; errors are one line.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

enum class SqlOutput : uint8_t {
  kTable,
  kCsv,
  kJson,  // an item a line, as the API writes it
  kPlainJson,
};

struct SqlCommand : ServiceOptions {
  SqlOutput output = SqlOutput::kTable;
  std::optional<std::string> statement;  // else those of `file`, or of standard input
  std::optional<std::string> file;
  bool all = false;  // if so, there is a `statement`. The fields below are only for this
  bool dry_run = false;
  uint64_t rate = 0;  // items written per second; 0 means no limit
  std::string state_file = "stator-sql.json";
};

// `arguments` after the word `sql`. `program`: what a user writes to run this binary, for help.
model::Result<SqlCommand, Message> read_sql_command(const std::vector<std::string>& arguments, std::string_view program);

}  // namespace stator::cli
