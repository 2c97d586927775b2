// GuardedStreams: a dispatcher for a reader that follows streams on a user's behalf, such as a live tail or a trigger. Each read
// of a stream is authorized as GetRecords on that very stream, before it begins and again when it is answered, since a read may
// wait long for records. Other requests pass unchecked: they are the reader's own bookkeeping. Any thread.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "api/access/caller.h"
#include "net/gateway/access_guard.h"
#include "net/gateway/dispatcher.h"
#include "os/mutex.h"

namespace stator::net {

class GuardedStreams final : public Dispatcher {
 public:
  // `node` and `guard` outlive this and the answers to its requests.
  GuardedStreams(Dispatcher& node, AccessGuard& guard, access::Requester requester)
      : node_(node), guard_(guard), requester_(std::make_shared<const access::Requester>(std::move(requester))) {}

  void execute(api::RequestPtr request, CallContext context, Done done) override;
  bool forwards() const override { return node_.forwards(); }

  // The labels of the streams that were asked for and that `exists` still knows. A reader that holds records back checks these
  // again.
  std::set<std::string> labels(const std::function<bool(const std::string&)>& exists);

 private:
  Dispatcher& node_;
  AccessGuard& guard_;
  const std::shared_ptr<const access::Requester> requester_;
  os::Mutex mutex_;
  std::set<std::string> labels_ GUARDED_BY(mutex_);
};

}  // namespace stator::net
