// The functions that templates bind to the streams of tables, and the triggers that call them. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/init/table_definitions.h"
#include "server/init/template_functions.h"

namespace stator::server {

// Reads the DynamoDB events of SAM's functions, and event source mappings. `tables` are those of the stack, by logical id, and
// receive their functions. A function that names its table by an ARN goes to the context instead.
void read_stream_functions(TemplateFunctions& stack, const std::map<std::string, TableDefinition*>& tables,
                           TemplateContext& context);

// Adds an event source mapping to `resources` for each stream event in the section `functions` of a serverless.yml.
void add_serverless_mappings(const TemplateNode& functions, TemplateNode& resources, TemplateContext& context);

// Returns a trigger for each function that has a URL in `config`. All others, and unused URLs, get a warning. `unbound` is
// as in InitPlan.
std::vector<api::Trigger> triggers_of_functions(const std::vector<StreamFunction>& functions, const InitConfig& config,
                                                std::vector<std::string>& warnings,
                                                std::multimap<std::string, std::string>& unbound);

}  // namespace stator::server
