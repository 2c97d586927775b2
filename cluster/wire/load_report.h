// LoadReport: how busy a node is, and which of its replicas cause that (docs/internals/load.md). It travels within the node's
// periodic Report. Plain values; pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/ids.h"

namespace stator::cluster {

// Work per second, in nominal cores (cluster/load/work_cost.h).
struct WorkRate {
  double writes = 0;        // counted by the leader, but every replica carries them out
  double leader_reads = 0;  // reads that only the leader can serve
  double replica_reads = 0;

  double total() const { return writes + leader_reads + replica_reads; }
  bool operator==(const WorkRate&) const = default;
};

// A key before which a partition could split, and the share of the work that the left half would have.
struct LoadCut {
  std::string at;
  double left_share = 0;
  bool operator==(const LoadCut&) const = default;
};

struct ReplicaLoad {
  model::PartitionId partition;
  uint32_t range_epoch = 0;
  bool provisional = false;  // its requests have just begun, or it has just split, moved or changed its role
  WorkRate work = {};
  uint32_t sustained_items = 0;     // the fewest items that were requested in any of the last ten seconds
  bool at_partition_limit = false;  // the table is throttled, and a slice has used its capacity units for ten seconds
  std::vector<LoadCut> cuts = {};   // empty unless the replica is busy and a split would divide its work
  bool operator==(const ReplicaLoad&) const = default;
};

struct LoadReport {
  double cores = 0;                        // that the process may use, which can be a fraction; 0 if it is not known
  double used_cores = 0;                   // over the last few seconds
  std::vector<ReplicaLoad> replicas = {};  // idle ones are left out
  double waiting = 0;       // the share of the time for which its work waits for a pool or the disk (cluster/load/wait_watch.h)
  bool has_waited = false;  // that has made it busy within the last day

  double utilization() const { return cores > 0 ? used_cores / cores : 0; }
  bool operator==(const LoadReport&) const = default;
};

using LoadReports = std::map<model::NodeId, std::shared_ptr<const LoadReport>>;

std::string encode_load_report(const LoadReport& report);
// Returns nothing if the bytes are no report, or if a figure is out of range.
std::optional<LoadReport> decode_load_report(std::string_view body);

}  // namespace stator::cluster
