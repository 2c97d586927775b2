// How a command of the admin port runs an operation on the node.
#pragma once

#include <string>

#include "net/gateway/dispatcher.h"

namespace stator::net {

// With a new request id, and a deadline.
CallContext admin_call();

// Parses `body` and executes it under a new request id, without access checks. `done` is called once, on any thread.
void admin_execute(Dispatcher& dispatcher, const api::Operation& operation, const std::string& body, Done done);

}  // namespace stator::net
