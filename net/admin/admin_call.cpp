// A request of the admin port's own.
#include "net/admin/admin_call.h"

#include <openssl/rand.h>

#include "model/assert.h"
#include "net/gateway/dispatch_json.h"

namespace stator::net {

CallContext admin_call() {
  constexpr std::chrono::seconds kTimeout{10};
  CallContext context;
  const int made = RAND_bytes(context.request_id.data(), static_cast<int>(context.request_id.size()));
  STATOR_ASSERT(made == 1, "the system has random numbers");
  context.deadline = std::chrono::steady_clock::now() + kTimeout;
  return context;
}

void admin_execute(Dispatcher& dispatcher, const api::Operation& operation, const std::string& body, Done done) {
  dispatch_json(dispatcher, operation, body, admin_call(), std::move(done));
}

}  // namespace stator::net
