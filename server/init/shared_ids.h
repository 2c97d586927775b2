// Names the tables of services that use the same logical id. CloudFormation tells them apart by their stacks. Pure.
#pragma once

#include <filesystem>
#include <vector>

#include "server/init/table_definitions.h"

namespace stator::server {

struct ServiceTable {
  std::filesystem::path folder;  // of its template
  TableDefinition* table;
};

// Renames tables without a TableName to FOLDER-ID, if tables of that id in different folders have different settings. Returns a
// warning for each.
std::vector<std::string> qualify_shared_ids(const std::vector<ServiceTable>& tables);

bool have_same_settings(const TableDefinition& first, const TableDefinition& second);

}  // namespace stator::server
