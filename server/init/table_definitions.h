// TableDefinition: the requests that make a table of --init. They come from properties in the form of a request of CreateTable,
// which are checked against that operation's schema. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/init/template_context.h"

namespace stator::server {

struct TableDefinition {
  std::string name;
  std::string origin;                   // "FILE:LINE"
  std::string qualified_name;           // for a table of a nested stack that has no TableName, if its logical id is not unique
  std::vector<std::string> aliases;     // other names that its data files may have
  TemplateNode request;                 // of CreateTable, which accepts it
  TemplateNode time_to_live;            // the request of UpdateTimeToLive; null: none
  TemplateNode recovery;                // the request of UpdateContinuousBackups; null: none
  std::string stream_policy;            // as JSON; empty: none. The table's own is in `request`
  std::string policy_error;             // why a policy that is meant for the table or its stream is missing here
  std::vector<std::string> ignored;     // properties that need an AWS account, by name
  bool has_own_items = false;           // the file that defines it is a data file too
  bool is_named_by_id = false;          // it has no TableName, so its logical id serves as one
  std::vector<std::string> seed_files;  // data files that the definition names
  std::vector<StreamFunction> functions;
};
using TableDefinitions = model::Result<std::vector<TableDefinition>, std::string>;

// `properties`: the members of CreateTable, and perhaps TimeToLiveSpecification and PointInTimeRecoverySpecification. Others get
// a warning. Errors begin with the file and the line.
model::Result<TableDefinition, std::string> define_table(TemplateNode properties, TemplatePlace place, TemplateContext& context);

// Replaces what the name of a table or a trigger may not contain by hyphens.
std::string as_resource_name(std::string text);
void rename_table(TableDefinition& table, const std::string& name);

// Whether the document is a request of CreateTable, an answer of DescribeTable, a list of those, or a model of NoSQL Workbench.
bool lists_tables(const TemplateNode& document);
TableDefinitions read_listed_tables(const TemplateNode& document, TemplateContext& context);

// A request of a TableDefinition, or a part of one, as JSON.
std::string request_json(const TemplateNode& request);

}  // namespace stator::server
