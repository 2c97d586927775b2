// KeyInsights: what Contributor Insights count: of a table or a global index that has them on, which keys take the most capacity,
// and which are throttled the most, in the last minutes (cluster/capacity/recent_keys.h). Each node counts what its replicas
// serve; who asks puts the nodes' counts together (cli/admin/insights.h). Keys are data: they go to the admin port alone, never
// to logs or metrics. Any thread. Where nothing is on, a request costs one look at a flag.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "actors/partition/partition_call.h"
#include "cluster/metadata/cluster_state.h"
#include "net/gateway/dispatcher.h"

namespace stator::actors {

class KeyInsights {
 public:
  KeyInsights();

  // What is on, by group 0's newest state. One call at a time.
  void follow(const cluster::ClusterState& state);

  bool on() const { return on_.load(std::memory_order_relaxed); }
  // `done` of a call to a partition that is served here, which counts the call's keys first where they are counted at all.
  net::Done counting(const std::shared_ptr<const PartitionCall>& call, net::Done done) const;

  // The counts as JSON (docs/operate/insights.md). `index`: empty: the table itself. Nothing where they are off.
  std::optional<std::string> counts_json(std::string_view table, std::string_view index) const;

 private:
  class Target;
  // By the id of the table that holds the items: an index has one of its own.
  using Targets = std::map<model::TableId, std::shared_ptr<Target>>;

  std::atomic<bool> on_{false};
  std::atomic<std::shared_ptr<const Targets>> targets_;
  cluster::DocumentSet documents_;  // follow()'s: that targets_ are of
};

}  // namespace stator::actors
