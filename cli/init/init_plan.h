// What --init PATH asks for: the tables that its files define, and the data files of each (docs/testing.md).
#pragma once

#include <string>
#include <vector>

#include "cli/init/table_definitions.h"
#include "model/result.h"

namespace stator::cli {

struct InitTable {
  std::string file;  // that defines it
  TableDefinition definition;
  std::vector<std::string> data_files;
};
using InitPlan = std::vector<InitTable>;

// `path`: a file, or a folder of them. Data files are not opened. An error begins with the file and, if known, the line.
model::Result<InitPlan, std::string> read_init_plan(const std::string& path);

// "FILE:LINE: TEXT"
std::string located(const std::string& file, const imports::Problem& problem);

}  // namespace stator::cli
