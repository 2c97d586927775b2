// ReadableGroups: a dispatcher for a user's Scan of the table of consumer groups. Its pages show only the groups of streams that
// the user may read: no row, count or last key of any other. Any thread.
#pragma once

#include <memory>

#include "api/access/caller.h"
#include "net/gateway/access_guard.h"
#include "net/gateway/dispatcher.h"

namespace stator::net {

class ReadableGroups final : public Dispatcher {
 public:
  // `node` and `guard` outlive the responses to its requests. This object need not.
  ReadableGroups(Dispatcher& node, AccessGuard& guard, access::Requester requester)
      : node_(node), guard_(guard), requester_(std::make_shared<const access::Requester>(std::move(requester))) {}

  // REQUIRES: access::lists_groups(*request).
  void execute(api::RequestPtr request, CallContext context, Done done) override;

 private:
  // `context` is that of the client's request.
  void read_page(api::RequestPtr request, CallContext context, Done done) const;
  // Returns false if the page ends at a row that must not be shown, and has no other to end at.
  api::Result<bool> filter_page(api::PageAnswer& page) const;

  Dispatcher& node_;
  AccessGuard& guard_;
  std::shared_ptr<const access::Requester> requester_;
};

}  // namespace stator::net
