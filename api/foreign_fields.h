// Removes the fields that a request's nested structures do not have in its shape. Those structures are often given to the reader
// of another operation, which would accept fields that nobody has validated or authorized. Pure.
#pragma once

#include <string>

#include "api/json.h"
#include "api/shapes/shape.h"

namespace stator::api {

// Unknown fields of the body itself stay, because the server adds some there. REQUIRES: validate() accepts `body`.
std::string without_foreign_fields(const Shape& input, const json::Value& body);

}  // namespace stator::api
