// Counts what partitions return for a request in the node's memory for requests (os/result_memory.h). Any thread.
#pragma once

#include <cstdint>

#include "actors/partition/partition_call.h"
#include "actors/replica/node_memory.h"
#include "net/gateway/answer_cost.h"

namespace stator::actors {

inline api::Failure no_request_memory() { return api::service_unavailable("Too many requests are in memory", 100); }

// Only clients' reads are refused: a write has happened by then, and the node's own jobs are few.
inline bool is_result_required(const PartitionCall& call) {
  return call.is_step() ? !call.step().reads() : call.writes() || call.properties().internal;
}

// Returns the result, or a refusal if there is no room for it.
inline api::Result<api::ItemAnswer> held_item(const NodeMemory& memory, const PartitionCall& call,
                                              api::Result<api::ItemAnswer> item) {
  const uint64_t bytes = call.trace && item.ok() ? net::answer_cost(*item) : 0;
  if (bytes > os::ResultMemory::kUncountedBytes && !call.trace->results().hold(memory.requests, bytes, is_result_required(call)))
    return no_request_memory();
  return item;
}

// The same for a page. One that has ended goes straight to the gateway or the link, which count it.
inline api::Result<api::Answer> held_page(const NodeMemory& memory, const PartitionCall& call, api::PageAnswer page) {
  const bool counts = call.trace && !page.stopped && page.bytes_evaluated > os::ResultMemory::kUncountedBytes;
  api::Answer result(std::move(page));
  if (counts && !call.trace->results().hold(memory.requests, net::answer_cost(result), is_result_required(call)))
    return no_request_memory();
  return result;
}

}  // namespace stator::actors
