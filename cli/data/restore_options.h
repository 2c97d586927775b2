// `stator restore ...`: its command line to one plain struct. Pure; errors are one line.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "model/ids.h"
#include "server/settings/config.h"

namespace stator::cli {

struct RestoreCommand {
  ServiceOptions service;
  std::string archive;  // a folder, or s3://BUCKET/PREFIX
  S3Settings s3;
  KeySource master_key;
  bool all = false;                  // all tables, into a running server
  std::vector<std::string> ids;      // of backups or timelines, where a name is ambiguous
  std::string table;                 // its name then; empty: a backup, or all
  std::string backup;                // its id or ARN
  std::optional<model::Stamp> time;  // of a table; none: the latest
  std::string output;                // a file; empty: standard output
  std::string into;                  // a new table; empty: none, but lines
  bool allow_unencrypted = false;    // an encrypted archive may go into a server that is not encrypted
  bool json = false;                 // a JSON line about each table, on standard output
};

// `arguments` after the word `restore`. `program`: what a user writes to run this binary, for help.
model::Result<RestoreCommand, Message> read_restore_command(const std::vector<std::string>& arguments,
                                                            const Environment& environment, std::string_view program);

}  // namespace stator::cli
