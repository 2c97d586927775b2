// What --init PATH asks for: the tables that its files define, and the data files of each (docs/develop/testing.md).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "model/result.h"
#include "server/init/file_versions.h"
#include "server/init/table_definitions.h"
#include "server/settings/config.h"

namespace stator::server {

struct InitTable {
  TableDefinition definition;
  std::vector<std::string> data_files;
  std::vector<std::string> text_columns = {};  // in those of its CSV files that have them
  imports::SpellingOptions spelling = {};
};

struct InitPlan {
  std::vector<InitTable> tables;
  std::vector<api::Trigger> triggers;
  std::vector<std::string> warnings;                          // about whatever concerns a table and is not used
  std::multimap<std::string, std::string> unbound_functions;  // the warning about each, by the name that its trigger would have
  FileVersions inputs = {};                                   // the files and folders that decided the plan
};

// Data files are not checked. An error begins with the file and, if known, the line.
model::Result<InitPlan, std::string> read_init_plan(const InitConfig& config, const Environment& environment);

}  // namespace stator::server
