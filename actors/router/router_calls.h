// A call of a partition on its way to whoever leads it. Private to the router.
#pragma once

#include "actors/router/router.h"

namespace stator::actors {

inline std::shared_ptr<PartitionCall> new_call(const api::RequestPtr& request, const net::CallContext& context,
                                               const cluster::Partition& partition,
                                               std::shared_ptr<const model::Table> table) {
  auto call = std::make_shared<PartitionCall>();
  call->partition = partition.id;
  call->range_epoch = partition.range_epoch;
  call->request = request;
  call->table = std::move(table);
  call->id = context.request_id;
  call->remember = context.client_retry_id;
  call->repeated = context.repeated;
  call->deadline = context.deadline;
  call->body = context.body;
  call->trace = context.trace;
  return call;
}

inline RequestBatch* batch_of(const net::CallContext& context) {
  return static_cast<RequestBatch*>(context.batch);
}

// Belongs to one thread at a time: the one that asks, the one that answers, the router actor while it is parked.
struct Router::Attempt {
  std::shared_ptr<PartitionCall> call;
  net::Done done;
  uint32_t failures = 0;
  bool doubtful = false;  // a node that was asked did not answer, and may have carried it out, or may yet
  std::chrono::steady_clock::time_point again{};  // parked: not before this, unless the leader changes
};

}  // namespace stator::actors
