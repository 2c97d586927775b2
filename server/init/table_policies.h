// Puts the resource policies of a template into the definition of their table. Pure.
//
// A policy often names a role that only a deployed stack knows. That is only a warning here, since a server without --auth on
// enforces no policy. For other servers, check_planned_policies() makes it an error.
#pragma once

#include <string>

#include "api/operations/shared/resource_policy.h"
#include "server/init/table_definitions.h"

namespace stator::server {

// `document` is a map or a text of JSON, and may be unresolved.
void add_policy(TableDefinition& table, api::PolicyOwner owner, const TemplateNode& document, TemplateContext& context);

// The policy as JSON; empty if there is none.
const std::string& policy_of(const TableDefinition& table, api::PolicyOwner owner);

// "the table's policy" or "the stream's policy"
std::string policy_title(api::PolicyOwner owner);

}  // namespace stator::server
