// LaneServices: what the lanes of a global table's partition need from their node (actors/regions/replicator.h). Any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "cluster/regions/progress.h"
#include "model/result.h"
#include "model/table.h"

namespace stator::actors {

struct EncodedBatch {
  model::PartitionId partition;
  std::string bytes;
  size_t rows = 0;
  bool is_copy = false;  // it gives way to new writes
};

class LaneServices {
 public:
  virtual ~LaneServices() = default;

  // Sends a batch of the table's rows. `done` gets the number of conflicts once the region has them all, or the reason why it
  // may not. It is called once, on any thread, possibly within this call or after the node has stopped.
  using Sent = std::function<void(model::Result<uint32_t, std::string>)>;
  virtual void send(const model::Table& table, const std::string& region, EncodedBatch batch, Sent done) = 0;
  // What the members have reported in the epoch of `replication`.
  virtual cluster::Standing standing(const model::Replication& replication) const = 0;
  // Others wait for something that a partition's report now says.
  virtual void publish_reports() = 0;
};

}  // namespace stator::actors
