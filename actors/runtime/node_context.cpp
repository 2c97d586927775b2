// The parts of NodeContext that are built on its virtual methods.
#include "actors/runtime/node_context.h"

#include <utility>

#include "net/gateway/dispatch_json.h"

namespace stator::actors {

void NodeContext::execute(api::RequestPtr request, std::string body, Deadline deadline, net::Done done) {
  net::CallContext context = new_call(deadline);
  if (net::needs_body(dispatcher(), *request->operation)) context.body = std::make_shared<const std::string>(std::move(body));
  dispatcher().execute(std::move(request), std::move(context), std::move(done));
}

void NodeContext::call(const api::TypedCall& typed, Deadline deadline, net::Done done) {
  net::dispatch_typed(dispatcher(), typed, new_call(deadline), std::move(done));
}

std::vector<std::string> NodeContext::documents(model::DocumentKind kind) const {
  std::vector<std::string> values;
  if (const auto current = state()) {
    current->documents.list(kind, {}, [&](const std::string&, const std::string& value) {
      values.push_back(value);
      return true;
    });
  }
  return values;
}

}  // namespace stator::actors
