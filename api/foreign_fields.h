// Removes the fields that a request does not have in its shape. Operations share readers, and the server adds fields of its own
// to some bodies, so a reader would accept fields that nobody has validated or authorized. Pure.
#pragma once

#include <string>

#include "api/json.h"
#include "api/shapes/shape.h"

namespace stator::api {

// Whether the body itself has a field that no client may send. Nested structures are left to validate().
bool has_foreign_top_field(const Shape& input, const json::Value& body);

// For a body that comes from a client.
std::string without_foreign_fields(const Shape& input, const json::Value& body);

// For a body to which the server may have added fields.
std::string without_nested_foreign_fields(const Shape& input, const json::Value& body);

}  // namespace stator::api
