// PartitionProbe: asks the leaders of a table's partitions whether they can serve it, before another region's replica is
// released (api/regions/removal.h). In a region of several nodes they first read all items. It belongs to the regions actor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "actors/runtime/continuations.h"
#include "actors/runtime/job.h"
#include "actors/runtime/node_context.h"
#include "cluster/metadata/cluster_state.h"

namespace stator::actors {

class PartitionProbe {
 public:
  explicit PartitionProbe(PostContinuation post) : actor_(std::move(post)) {}

  // Receives the error of a call. A copy lives until the last answer has arrived.
  using Failed = std::function<void(const std::string&)>;

  // Whether all partitions have just answered. If not, makes the next calls. REQUIRES: the previous ones have been answered.
  bool advance(NodeContext& context, const cluster::ClusterState& state, const model::Table& table, const Failed& failed);
  // The partitions have to answer again, but a scan keeps its place, so that a large table's can end.
  void expire_answers();
  // The result has been used, so the next one needs a scan of its own.
  void reset();

 private:
  struct Scan {
    uint64_t epoch = 0;  // of the definition; a new one brings rows that the scan has not read
    std::string from;
    bool done = false;
    JobTime expires{};
  };

  void scan_page(NodeContext& context, const cluster::Partition& partition, const std::string& table, const std::string& from,
                 const Failed& failed);
  void ask_partition(NodeContext& context, const cluster::Partition& partition, const std::string& table, const Failed& failed);

  const Continuations actor_;
  Scan scan_;
  size_t unanswered_ = 0;
  JobTime answers_expire_{};  // set when the last partition has answered
};

}  // namespace stator::actors
