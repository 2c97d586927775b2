// Reads tables from the JSON of Terraform and OpenTofu: `show -json` of a plan or a state, and a state file. Pure.
#pragma once

#include <string_view>

#include "server/init/table_definitions.h"

namespace stator::server {

inline constexpr char kNoTerraformTable[] = "it has no aws_dynamodb_table. Plan the configuration that has the tables";
inline constexpr char kSeveralTerraformPlans[] = "it has a list, or more than one plan or state: put each into its own file";

// Whether the text looks like such JSON with a table in it.
bool mentions_terraform_json(std::string_view text);
bool is_terraform_json(const TemplateNode& document);
// A table's first alias is the name of its resource. The others come from the rest of its address.
TableDefinitions read_terraform_tables(const TemplateNode& document, TemplateContext& context);

// Whether the text of a .tf file has a table, or calls the usual module for one.
bool declares_terraform_table(std::string_view text);
// The same, or any other module.
bool may_declare_terraform_table(std::string_view text);

}  // namespace stator::server
