// `stator undo`: reverts the writes of a period in place. It reads the table's history from the archive, as `stator restore`
// does, and changes the items with ordinary requests.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "model/ids.h"
#include "server/settings/config.h"

namespace stator::cli {

struct UndoCommand {
  ServiceOptions service;
  std::string table;
  model::Stamp from;  // the state to go back to; writes at this moment stay
  model::Stamp to;
  std::vector<std::string> attributes;
  std::string where;    // a condition in PartiQL; empty: none
  std::string archive;  // empty: that of the server's data folder
  S3Settings s3;
  KeySource master_key;
  std::string id;  // of a timeline, if several have the period
  bool dry_run = false;
  bool yes = false;
};

// `arguments` follow the word `undo`.
model::Result<UndoCommand, Message> read_undo_command(const std::vector<std::string>& arguments, const Environment& environment,
                                                      std::string_view program);

// Returns 3 if it has done everything except for conflicts.
int run_undo(const UndoCommand& command, const Environment& environment);

}  // namespace stator::cli
