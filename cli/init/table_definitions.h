// The tables that a file of --init defines: requests of CreateTable, or the resources of a CloudFormation, SAM or CDK template.
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/init/template_node.h"

namespace stator::cli {

struct TableDefinition {
  std::string name;
  uint64_t line = 0;
  TemplateNode request;              // of CreateTable, which accepts it
  std::string time_to_live;          // the request of UpdateTimeToLive; empty: none
  std::string recovery;              // the request of UpdateContinuousBackups; empty: none
  std::vector<std::string> ignored;  // properties that need an AWS account, by name
};

// Whether the document is one that read_table_definitions() is for, rather than items.
bool defines_tables(const TemplateNode& document);
imports::Result<std::vector<TableDefinition>> read_table_definitions(const TemplateNode& document);

// A request as JSON. The names of its members tell which texts are numbers and booleans.
std::string request_json(const TemplateNode& request);

}  // namespace stator::cli
