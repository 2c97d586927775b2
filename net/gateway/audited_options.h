// Describes the options of a change for the audit log, as in "force=true". Booleans and numbers are recorded whatever their
// names, so a new option needs no entry here. Strings may hold secrets or items, so only a few known fields are. Pure.
#pragma once

#include <string>
#include <string_view>

#include "api/json.h"
#include "api/shapes/shape.h"

namespace stator::net {

// For a request of the API. Fields that `input` does not declare are left out, so they cannot crowd out the others.
std::string audited_request_options(const api::Shape& input, std::string_view body);

// For a command on the admin port. Commands send all their options, so those that are false, zero or empty are left out.
std::string audited_command_options(const api::json::Value& body);

}  // namespace stator::net
