// TypedCall: a request that the server makes of itself. It is built as a struct, and is serialized only in a cluster, or if it is
// about tables, since other regions may need those. Pure.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/operation.h"

namespace stator::api {

struct TypedCall {
  RequestPtr request;
  std::function<std::string()> body;  // returns the form from which another node reads the same request
};

// Completes `request` as Operation::parse() would, but does not validate it. `write_body` returns the body of a `Typed`.
template <class Typed, class WriteBody>
TypedCall typed_call(const Operation& operation, Typed request, WriteBody write_body) {
  const RequestContext origin;
  request.operation = &operation;
  request.region = origin.region;
  request.host = origin.host;
  auto shared = std::make_shared<const Typed>(std::move(request));
  return {shared, [shared, write_body] { return write_body(*shared); }};
}

}  // namespace stator::api
