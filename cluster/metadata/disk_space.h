// DiskSpace: how full each node's disk will be once the copies in progress have arrived. PlanRules asks it about each copy, and
// tells it of those that are planned. A node that reports no disk has room for everything. Pure.
//
// A disk's *fill* is the size of its replicas, as a share of that size and the space that is still available to them. So other
// files on the disk only make it smaller.
#pragma once

#include <cstdint>
#include <map>

#include "cluster/metadata/sight.h"

namespace stator::cluster {

// After a copy, the node's replicas can still grow by this share of their size.
inline constexpr double kDiskGrowthRoom = 0.125;
// A disk whose fill exceeds the mean by this much gets no replicas for the sake of balance. At twice as much it gives some away.
inline constexpr double kDiskFillSlack = 0.025;

// A longer Raft log is cut (ReplicaConfig::log_bytes_max), and a new replica then gets a snapshot instead of replaying it.
inline constexpr uint64_t kReplayedCopyBytesMax = uint64_t{256} << 20U;
// For a while, a replayed row is in the Raft log, in LevelDB's log and in a table file.
inline constexpr uint64_t kReplayedCopies = 3;

// The temporary space that replaying a replica needs beyond its own size and the disk's reserve.
uint64_t replay_overhead_bytes(uint64_t replica_bytes, uint64_t borrowable_bytes);

// An estimate of the space that one replica takes, without compression.
uint64_t replica_disk_bytes(const model::PartitionTotals& totals);

class DiskSpace {
 public:
  // `sight` outlives this. `has_crowded_zones` says whether some partition has two replicas in one zone.
  DiskSpace(const ClusterState& state, const Sight& sight, bool has_crowded_zones);

  // The size of one replica, or zero if the partition has no leader.
  double bytes_of(model::PartitionId partition) const;
  // The size of the node's replicas, except for those that are moving away.
  double stored_bytes(model::NodeId node) const;
  // Whether a copy of this size leaves the node room for writes.
  bool fits(double bytes, model::NodeId to) const;
  // The space that the node lacks for the copies in progress and for a further one of this size.
  uint64_t missing_bytes(model::NodeId node, double bytes = 0) const;
  // By how much the node's fill would exceed the mean and kDiskFillSlack, with so many more bytes. Zero if it would not.
  double overfill(model::NodeId node, double bytes = 0) const;
  // By how much a move lowers the score's term for disks. A gain that is not worth a move counts as zero.
  double gain(double bytes, model::NodeId from, model::NodeId to) const;

  // Counts a planned move. `from` may be none. Its space is not available before its node reports it as free.
  void add_move(double bytes, model::NodeId from, model::NodeId to);

 private:
  // Sizes are in bytes.
  struct Disk {
    bool reported = false;  // otherwise only `staying` is known
    double size = 0;
    double available = 0;     // negative if less than the reserve will be free
    double staying = 0;       // the replicas that are not moving away
    size_t replicas = 0;      // their number, before any planned move
    double largest_copy = 0;  // in progress or planned
    uint64_t borrowable = 0;
    double capacity = 1;
    double mean_fill = 0;  // of the nodes with which it can exchange replicas

    double fill(double added = 0) const { return (staying + added) / capacity; }
  };

  void set_mean_fills(const ClusterState& state, bool has_crowded_zones);
  const Disk* find(model::NodeId node) const;

  const Sight& sight_;
  std::map<model::NodeId, Disk> disks_;
};

}  // namespace stator::cluster
