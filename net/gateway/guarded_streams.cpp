// Reads of streams, authorized twice.
#include "net/gateway/guarded_streams.h"

#include "api/access/request_demands.h"

namespace stator::net {

void GuardedStreams::execute(api::RequestPtr request, CallContext context, Done done) {
  if (request->operation->kind() != api::OperationKind::kStream)
    return node_.execute(std::move(request), std::move(context), std::move(done));
  access::Demands demands{access::reading_stream(request->table_name, static_cast<const api::StreamRequest&>(*request).label)};
  {
    const os::MutexLock lock(mutex_);
    labels_.insert(demands.front().name);
  }
  auto tables = guard_.authorize_again(*requester_, demands);
  if (!tables) return done(api::Failure(std::move(tables).error()));
  context.authorized_tables = std::move(*tables);
  node_.execute(std::move(request), std::move(context),
                [guard = &guard_, requester = requester_, demands = std::move(demands),
                 done = std::move(done)](api::Result<api::Answer> answer) mutable {
                  if (!answer) return done(std::move(answer));
                  auto still = guard->authorize_again(*requester, demands);
                  done(still ? std::move(answer) : api::Failure(std::move(still).error()));
                });
}

std::set<std::string> GuardedStreams::labels(const std::function<bool(const std::string&)>& exists) {
  const os::MutexLock lock(mutex_);
  std::erase_if(labels_, [&](const std::string& label) { return !exists(label); });
  return labels_;
}

}  // namespace stator::net
