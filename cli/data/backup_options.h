// `stator backup ...`: the command line to one plain struct. Pure; errors are one line.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/options/service_options.h"
#include "cli/server_names.h"
#include "server/settings/config.h"

namespace stator::cli {

enum class BackupVerb : uint8_t { kCreate, kList, kRestore, kVerify, kInit, kCancel, kDelete, kImportErrors };

struct BackupCommand {
  BackupVerb verb = BackupVerb::kList;
  std::string table;    // kCreate, kCancel; kList: only of this one, or empty; kRestore: the new one
  std::string name;     // kCreate: the backup's
  std::string source;   // kRestore: a backup's ARN, or a table's name; kDelete: an ARN; kImportErrors: an id or ARN
  std::string time;     // kRestore, of a table: seconds since 1970; empty: the latest
  std::string archive;  // kVerify, kInit and kImportErrors, as the next two: as --archive has it
  S3Settings s3;
  KeySource master_key;
  bool encrypt = false;  // kInit
  bool json = false;
  bool aligned = false;  // kList: a table with a header, although the output may be a pipe
  ServiceOptions service;
};

// `arguments` after the word `backup`.
model::Result<BackupCommand, Message> read_backup_command(const std::vector<std::string>& arguments,
                                                          const Environment& environment, std::string_view program);

}  // namespace stator::cli
