// Command: a write on its way through a replica: a client's request, what a node asks of group 0, or what a leader does for
// its own partition. A plain value; pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/operation.h"
#include "cluster/log/metadata_command.h"
#include "cluster/log/request_ids.h"
#include "cluster/log/split.h"
#include "model/row_kind.h"

namespace stator::cluster {

// Names a waiting client to whoever carries the replica (an actor, the simulator). Unique within a replica's
// life.
using Token = uint64_t;

struct Command {
  Token token = 0;
  api::RequestPtr request;      // null where `metadata` or `rows` is set
  std::string key;              // item operations: model::item_key; empty in group 0
  std::optional<RequestId> id;  // where a retry would carry the same; none where `metadata` is set
  std::shared_ptr<const MetadataCommand> metadata = nullptr;  // in group 0 only
  // In a table's partition only, and then there is no request: rows beside the items, written as they are. What is found out
  // from applied rows, and would be found again if it were lost.
  std::shared_ptr<const std::vector<model::RowWrite>> rows = nullptr;
  // The same of the partition itself: an entry of its own (replica_split.cpp).
  std::shared_ptr<const PartitionChange> change = nullptr;
  bool repeated = false;  // an earlier attempt under the same id may still come: where this one is refused, that is remembered
  uint32_t looked_for = 0;  // its id is in no block of RequestHistory below this number
  // A step of a transaction, or a load: the rows that it reads, items first. `key` is the first.
  std::shared_ptr<const std::vector<std::string>> keys = nullptr;
  uint64_t waits_since_micros = 0;  // at a lock (lock_waits.h); 0: it did not wait yet
  bool patient = true;              // it waits where it meets a lock
};

}  // namespace stator::cluster
