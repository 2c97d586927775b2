// The tables of a serverless.yml, with the variables of Serverless Framework replaced. Source: "Variables" and
// "Parameters" in that framework's guide. Pure.
#pragma once

#include "server/init/table_definitions.h"
#include "server/settings/config.h"

namespace stator::server {

bool is_serverless_service(const TemplateNode& document);
// Reads the section `resources`, and the stacks of serverless-plugin-additional-stacks.
TableDefinitions read_serverless_tables(const TemplateNode& document, const Environment& environment, TemplateContext& context);

}  // namespace stator::server
