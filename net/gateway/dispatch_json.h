// Requests that the server makes of itself: to a Dispatcher, without HTTP.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "api/imports/encoding.h"
#include "api/json.h"
#include "api/typed_call.h"
#include "net/gateway/dispatcher.h"

namespace stator::net {

// Whether CallContext::body has to be set. A change of a global table is sent to its other regions even by a single node.
inline bool needs_body(const Dispatcher& dispatcher, const api::Operation& operation) {
  return dispatcher.forwards() || operation.kind() == api::OperationKind::kTables;
}

// Any thread; does not block.
inline void dispatch_typed(Dispatcher& dispatcher, const api::TypedCall& call, CallContext context, Done done) {
  if (needs_body(dispatcher, *call.request->operation)) context.body = std::make_shared<const std::string>(call.body());
  // A parser would refuse this. Group 0 would store it in a document that nobody can read again.
  if (call.request->operation->kind() == api::OperationKind::kTables && !imports::is_utf8(*context.body))
    return done(api::validation_error("A path or a name in the server's settings is not valid UTF-8; rename it"));
  dispatcher.execute(call.request, std::move(context), std::move(done));
}

// Parses `body` as a request of `operation` and executes it. `done` is called exactly once, at once if the body is refused.
// Returns the request, which Operation::write_answer() needs, or null if it was refused. Any thread; does not block.
inline api::RequestPtr dispatch_json(Dispatcher& dispatcher, const api::Operation& operation, std::string body,
                                     CallContext context, Done done, const api::RequestContext& origin = {}) {
  api::json::Parser parser;
  const auto value = parser.parse(body);
  auto request = value.ok() ? operation.parse(*value, origin) : api::Result<api::RequestPtr>(api::Failure(value.error()));
  if (!request.ok()) {
    done(api::Failure(std::move(request).error()));
    return nullptr;
  }
  if (needs_body(dispatcher, operation)) context.body = std::make_shared<const std::string>(std::move(body));
  dispatcher.execute(*request, std::move(context), std::move(done));
  return *request;
}

}  // namespace stator::net
