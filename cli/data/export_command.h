// `stator export TABLE [FILE]`: writes all items as DynamoDB JSON, one on each line, which `stator import` reads back exactly.
// With --plain-json, the items have no type names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

// An export into a folder writes TABLE.jsonl, and the definition to a file with this extension in place of .jsonl.
inline constexpr char kExportedDefinitionExtension[] = ".table.json";

struct ExportCommand {
  std::string table;  // empty: all tables, into the folder `file`
  std::string file = "-";
  bool plain_json = false;
  bool force = false;
  bool json = false;
  ServiceOptions service;
};

model::Result<ExportCommand, Message> read_export_command(const std::vector<std::string>& arguments, std::string_view program);

// Returns the exit code.
int run_export(const ExportCommand& command);

}  // namespace stator::cli
