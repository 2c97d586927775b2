// Throttle: the throughput limits of the tables that are throttled (cluster/capacity/throughput_limiter.h), kept by the nodes that
// lead their partitions: reads are asked for and charged here, writes by the replica that evaluates them. Which tables those
// are is said by the server's --throttling, or by a table's own tag (cluster::throttling_of). What is charged is also counted
// here where a table scales by itself (capacity_meter.h), throttled or not. Any thread; takes one lock, and that for tables that
// are throttled only.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "actors/partition/capacity_meter.h"
#include "actors/partition/load_meter.h"
#include "actors/partition/partition_call.h"
#include "actors/partition/partition_port.h"
#include "api/throttling.h"
#include "cluster/capacity/throughput_limiter.h"
#include "cluster/items/write_limits.h"
#include "monitoring/metrics.h"

namespace stator::actors {

// A node's share of a table's throughput is looked at again after this.
inline constexpr uint64_t kShareMicros = 250'000;

class Throttle {
 public:
  // `mode`: for tables that do not say it themselves. `routes`: those of now; null before there are any. `metrics` outlives this.
  Throttle(model::ThrottlingMode mode, std::function<RoutesPtr()> routes, monitoring::Metrics& metrics);

  // Of a table of clients: an index goes with its table.
  bool on(const model::Table& table) const;
  CapacityMeter& meter() { return meter_; }

  // What a read takes of. A plain value.
  struct Read {
    std::shared_ptr<const model::Table> table;
    uint16_t index = cluster::ThroughputLimiter::kTableItself;
    model::PartitionId partition;
    std::string region;
    bool limited = true;  // else it is counted only, and never refused
  };
  // Nothing where the call's table is neither throttled nor counted.
  std::optional<Read> charged_read(const PartitionCall& call) const;
  // Why it is not done; nothing: admitted. `key` is that of the item or of the start of a Query, and empty for a Scan.
  std::optional<api::Error> refuse(const Read& read, std::string_view key);
  // What it cost, once that is known. `load` is the partition's.
  void take(const Read& read, std::string_view key, double capacity_units, LoadMeter& load);

  // For the replica of a partition. Not to be used after this is gone.
  std::shared_ptr<cluster::WriteLimits> writes_of(model::PartitionId partition, std::shared_ptr<HeldRange> held);

  // Returns a peer's latest report, or null.
  using ReportOf = std::function<const cluster::LimitReport*(model::NodeId)>;
  // Renews this node's loans, and returns what it has to tell its peers. Call it every cluster::kLimitReportMicros.
  std::vector<cluster::LimitUse> exchange(const cluster::ClusterState& state, model::NodeId self, const ReportOf& report_of);
  // Nodes that lead nothing of a table keep count too, so that a new leader knows what is left.
  void receive(const cluster::ClusterState& state, const cluster::LimitReport& report, const cluster::LimitReport& previous);

 private:
  class Writes;
  struct Limited {
    cluster::ThroughputLimiter limiter;
    uint64_t share_seen_at = 0;
    uint64_t used_at = 0;  // on any node
  };

  std::optional<Read> charged_read(std::shared_ptr<const model::Table> table, uint16_t index, const PartitionCall& call) const;
  cluster::ThroughputLimiter& limiter(const model::Table& table, uint64_t now_micros);  // by mutex_
  cluster::LeadershipShare share_of(model::TableId id, const std::string& name) const;
  cluster::IndexShares index_shares_of(const model::Table& table) const;
  std::optional<api::Error> error_of(const cluster::ThroughputLimiter::Refusal& refused, std::string_view region);

  const model::ThrottlingMode mode_;
  const std::function<RoutesPtr()> routes_;
  std::array<prometheus::Counter*, api::kThrottlingReasons.size()> events_{};
  CapacityMeter meter_;
  std::mutex mutex_;
  // By mutex_: of the tables that were throttled of late. An idle one is forgotten when there are many (docs/internals/bounds.md).
  std::unordered_map<model::TableId, Limited> tables_;
  size_t tables_pruned_at_;  // by mutex_
};

}  // namespace stator::actors
