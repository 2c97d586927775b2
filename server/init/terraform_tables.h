// Reads tables from the JSON of Terraform and OpenTofu: `show -json` of a plan or a state, and a state file. Pure.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "server/init/table_definitions.h"

namespace stator::server {

// Whether the text looks like such JSON with a table in it.
bool mentions_terraform_json(std::string_view text);
bool is_terraform_json(const TemplateNode& document);
TableDefinitions read_terraform_tables(const TemplateNode& document, TemplateContext& context);

// Whether the text of a .tf file has a table, or a module that may have one.
bool may_declare_terraform_table(std::string_view text);
// Says that `file` is not read, and which commands make the JSON for its folder.
std::string terraform_advice(const std::filesystem::path& file);

}  // namespace stator::server
