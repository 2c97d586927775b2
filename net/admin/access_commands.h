// AccessCommands: what `stator user`, `key`, `group`, `role`, `policy` and `kms` ask of a node, by POST /access on its admin
// port: a command as JSON (api/access/command.h), which goes to group 0's leader wherever that is. Secrets are made here, and
// sealed before they go on: the answer to whoever asked is the only place where one is in clear.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "api/access/session.h"
#include "model/master_key.h"
#include "net/admin/admin_route.h"
#include "net/gateway/dispatcher.h"

namespace stator::net {

class AccessCommands {
 public:
  using Reply = AdminReply;
  using Done = AdminDone;

  // `keys`: null on a node that has no master key: it makes no secrets. `dispatcher` outlives this.
  AccessCommands(Dispatcher& dispatcher, std::shared_ptr<const model::MasterKeys> keys)
      : dispatcher_(dispatcher), keys_(std::move(keys)) {}

  // Any thread; `done` is called once, on any.
  void run(const std::string& body, Done done);

 private:
  using Then = std::function<void(api::Result<std::string>)>;
  void execute(const api::Operation& operation, const std::string& body, Then then);

  Dispatcher& dispatcher_;
  const std::shared_ptr<const model::MasterKeys> keys_;
};

}  // namespace stator::net
