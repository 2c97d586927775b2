// RequesterRights: whether a trigger or a Kinesis destination may deliver: its table is not locked, it does not wait to
// be adopted, and the user who made it still could. While it may not, its group keeps its place. One thread.
#pragma once

#include <optional>
#include <string>

#include "api/access/caller.h"
#include "api/internal/adoption.h"
#include "net/gateway/access_guard.h"
#include "net/gateway/guarded_streams.h"

namespace stator::consumers {

// What a group was made as.
struct Subscription {
  std::string requester, author;  // api/operations/shared/requester.h
  std::string table;
  // Of a Kinesis destination, which belongs to one table. A trigger follows the name to later tables.
  std::string uuid = {}, kinesis_arn = {};
};

// On this node, whose `guard` may be null. While the node cannot tell, adoption is required.
api::Adoption adoption_of(const net::AccessGuard* guard, const Subscription& subscription);

class RequesterRights {
 public:
  // `guard`: null where there is nothing to check.
  RequesterRights(net::AccessGuard* guard, net::Dispatcher& node, Subscription subscription);

  // What the group reads through.
  net::Dispatcher& reader() { return streams_ ? *streams_ : node_; }

  // Why the group must pause; nothing: it may run. A node that cannot tell pauses too.
  std::optional<std::string> refusal();
  // Why it may not read a snapshot. Any thread.
  std::optional<std::string> scan_refusal() const;

 private:
  access::Demands demands(const api::TableView& tables);

  net::AccessGuard* const guard_;
  net::Dispatcher& node_;
  const Subscription subscription_;
  const access::Requester requester_;
  std::optional<net::GuardedStreams> streams_;  // of a user's trigger
};

}  // namespace stator::consumers
