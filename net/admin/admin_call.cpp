// A request of the admin port's own.
#include "net/admin/admin_call.h"

#include "net/gateway/dispatch_json.h"
#include "os/random.h"

namespace stator::net {

CallContext admin_call() {
  constexpr std::chrono::seconds kTimeout{10};
  CallContext context;
  context.request_id = os::random<decltype(context.request_id)>();
  context.deadline = std::chrono::steady_clock::now() + kTimeout;
  return context;
}

void admin_execute(Dispatcher& dispatcher, const api::Operation& operation, const std::string& body, Done done) {
  dispatch_json(dispatcher, operation, body, admin_call(), std::move(done));
}

}  // namespace stator::net
