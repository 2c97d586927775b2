// PartitionCall: what is asked of one partition's leader (or of a replica that is fresh enough): an item operation, the
// part of a page that lies there, parts of a batch, or an operation on tables for group 0. A plain value; any thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "api/internal/index_writes.h"
#include "api/internal/region_writes.h"
#include "api/internal/transaction_step.h"
#include "api/operation.h"
#include "api/operations/items/search_vectors.h"
#include "api/registry/operation_properties.h"
#include "cluster/wire/request_wire.h"
#include "model/table.h"
#include "net/gateway/dispatcher.h"

namespace stator::actors {

// What a request holds while it waits, roughly. `body`: as it came, may be null.
inline size_t held_bytes(const std::shared_ptr<const std::string>& body) { return 512 + (body ? body->size() : 0); }

struct PartitionCall {
  model::PartitionId partition;  // 0: group 0
  uint32_t range_epoch = 0;  // of the partition in the map that says that it has what is asked for; 0: nobody looked
  api::RequestPtr request;
  std::variant<cluster::WholeRequest, cluster::PagePart, cluster::BatchParts> part;
  std::vector<std::string> keys;              // of the item operation, or of the batch's parts
  std::shared_ptr<const model::Table> table;  // null for group 0
  cluster::RequestId id{};
  bool remember = false;  // the same id may come again: it is applied once
  bool repeated = false;  // an earlier attempt under the same id may still come
  uint8_t attempt = 0;    // as in net::CallContext
  bool refreshed = false;  // item operations: as in Router::route(), where it has to be routed anew
  std::chrono::steady_clock::time_point deadline;
  std::shared_ptr<const std::string> body;  // the client's; for forwarding
  std::shared_ptr<os::RequestTrace> trace;  // null if the node itself asks
  size_t forwarded_bytes = 0;               // of the message that brought it from another node
  raft::Index applied_min = 0;              // as cluster::Forward::applied_min
  raft::ReadVoucher voucher;                // as cluster::Forward::voucher

  const api::Operation& operation() const { return *request->operation; }
  const api::OperationProperties& properties() const { return api::properties_of(operation()); }
  os::WorkTicket ticket() const {
    const bool expires = properties().droppable && deadline != os::WorkClock::time_point{};
    return {properties().work, table ? table->id.value : 0, expires ? deadline : os::WorkTicket::kNoDeadline, trace};
  }
  const cluster::BatchParts& batch() const { return std::get<cluster::BatchParts>(part); }
  const api::RequestPtr& batch_part(size_t i) const {
    return static_cast<const api::BatchOperation&>(operation()).parts(*request)[batch().parts[i]];
  }
  std::optional<cluster::RequestId> remembered_id(size_t part_index) const {
    if (!remember || !properties().remembered) return std::nullopt;
    cluster::RequestId part_id = id;
    // The parts of a batch are requests of their own.
    for (size_t i = 0; i < sizeof part_index; ++i) part_id[8 + i] ^= static_cast<uint8_t>(part_index >> (8 * i));
    return part_id;
  }

  api::PartitionTask task() const { return properties().task; }
  bool is_search() const { return task() == api::PartitionTask::kSearch; }
  // Of a transaction: all of its parts are one command.
  bool is_step() const { return task() == api::PartitionTask::kTransactionStep; }
  const api::TransactionStepRequest& step() const { return static_cast<const api::TransactionStepRequest&>(*request); }

  // It reads or writes the items of the table that has a name now. Streams, backups and transactions under way outlive a table.
  bool needs_live_table() const {
    if (!table || table->hidden() || operation().kind() == api::OperationKind::kStream) return false;
    return !is_step() || step().reads();
  }

  bool writes() const;
  bool consistent() const;
  // Whether it is a get, a batch of gets or a page without ConsistentRead.
  bool is_default_read() const {
    return operation().kind() != api::OperationKind::kStream && !is_search() && !writes() && !consistent();
  }
  size_t bytes() const { return held_bytes(body); }
};

// Whether all items that the call is about are within the range.
inline bool is_within(const PartitionCall& call, const model::KeyRange& range) {
  if (const auto* page = std::get_if<cluster::PagePart>(&call.part)) {
    const model::KeyRange& asked = page->range;
    if (!asked.to.empty() && asked.from >= asked.to) return true;  // nothing
    return asked.from >= range.from && (range.to.empty() || (!asked.to.empty() && asked.to <= range.to));
  }
  return std::all_of(call.keys.begin(), call.keys.end(), [&](const std::string& key) { return range.contains(key); });
}

inline bool writes(const api::Request& request) {
  return static_cast<const api::ItemOperation&>(*request.operation).writes();
}

inline bool PartitionCall::writes() const {
  switch (operation().kind()) {
    case api::OperationKind::kItem:
      return actors::writes(*request);
    case api::OperationKind::kBatch:
      return actors::writes(*batch_part(0));
    case api::OperationKind::kTables:
      return true;
    case api::OperationKind::kPage:
    case api::OperationKind::kStream:
    case api::OperationKind::kStatic:
    case api::OperationKind::kStatement:
      break;
  }
  return false;
}

// Reads only: whether the leader must confirm that it still leads.
inline bool PartitionCall::consistent() const {
  auto of = [](const api::Request& item) {
    return static_cast<const api::ItemOperation&>(*item.operation).consistent(item);
  };
  switch (operation().kind()) {
    case api::OperationKind::kItem:
      return of(*request);
    case api::OperationKind::kBatch:
      for (size_t i = 0; i < batch().parts.size(); ++i) {
        if (of(*batch_part(i))) return true;
      }
      return false;
    case api::OperationKind::kPage:
      return static_cast<const api::PageOperation&>(operation()).consistent(*request);
    case api::OperationKind::kStream:
      return static_cast<const api::StreamOperation&>(operation()).consistent();
    case api::OperationKind::kTables:
    case api::OperationKind::kStatic:
    case api::OperationKind::kStatement:
      break;
  }
  return true;
}

}  // namespace stator::actors
