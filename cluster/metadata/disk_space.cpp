// Moves do not change the mean fill. No move for the sake of balance raises a disk far above it, except to relieve a fuller one,
// so evening out disks and evening out counts cannot undo each other forever.
#include "cluster/metadata/disk_space.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <string>

#include "cluster/metadata/placement.h"
#include "cluster/metadata/repair_targets.h"
#include "raft/membership.h"

namespace stator::cluster {
namespace {

constexpr uint64_t kStoredRowOverheadBytes = 48;  // the prefix of its key, its header, and LevelDB's framing
// If replicas take less than this share of a disk, other files have filled it, and moving replicas would not help.
constexpr double kRelievableDiskShare = 0.01;
// A replica is not worth moving if it is smaller than this share of the average one on its node.
constexpr double kRelievingReplicaShare = 0.1;

}  // namespace

uint64_t replay_overhead_bytes(uint64_t replica_bytes, uint64_t borrowable_bytes) {
  const uint64_t temporary = (kReplayedCopies - 1) * std::min(replica_bytes, kReplayedCopyBytesMax);
  return temporary - std::min(temporary, borrowable_bytes);
}

uint64_t replica_disk_bytes(const model::PartitionTotals& totals) {
  uint64_t bytes = totals.items.bytes + totals.items.items * kStoredRowOverheadBytes + totals.change_log_bytes;
  for (const model::IndexCounts& index : totals.local_indexes)
    bytes += index.counts.bytes + index.counts.items * kStoredRowOverheadBytes;
  return bytes;
}

DiskSpace::DiskSpace(const ClusterState& state, const Sight& sight) : sight_(sight) {
  struct Placed {
    double all = 0, staying = 0, copying = 0, largest_copy = 0;
    size_t replicas = 0;
  };
  std::map<model::NodeId, Placed> by_node;
  for (const auto& [id, partition] : state.partitions) {
    const Leadership* group = sight.group(id);
    if (group == nullptr) continue;
    const double bytes = bytes_of(id);
    for (const ReplicaPlace& place : partition.replicas) {
      Placed& placed = by_node[place.node];
      placed.all += bytes;
      if (place.leaving) continue;
      placed.staying += bytes;
      ++placed.replicas;
      if (raft::is_voter(group->members, place.id)) continue;
      placed.copying += bytes;
      placed.largest_copy = std::max(placed.largest_copy, bytes);
    }
  }
  for (const auto& [id, node] : sight.nodes) {
    if (!node.disk || !node.live) continue;
    const Placed& placed = by_node[id];
    const double spare = static_cast<double>(node.disk->free_bytes) - static_cast<double>(node.disk->reserved_bytes);
    // A report is seconds old, so it may also lack copies that are complete by now.
    const double measured =
        node.disk->replica_bytes ? static_cast<double>(*node.disk->replica_bytes) : placed.all - placed.copying;
    disks_[id] = {.size = static_cast<double>(node.disk->size_bytes),
                  .available = spare - std::max(placed.copying, placed.all - measured),
                  .staying = placed.staying,
                  .replicas = placed.replicas,
                  .largest_copy = placed.largest_copy,
                  .borrowable = node.disk->borrowable_bytes(),
                  .capacity = std::max(measured + spare, 1.0)};
  }
  set_mean_fills(state);
}

// If each of three zones holds one copy of everything, only the disks within a zone can be evened out. Otherwise replicas also
// move between zones, which all need the same mean, or a replica could go round in a circle.
void DiskSpace::set_mean_fills(const ClusterState& state) {
  std::set<std::string> zones;
  for (const auto& [id, node] : state.nodes) {
    if (node.phase == NodePhase::kMember) zones.insert(node.zone);
  }
  const bool by_zone = zones.size() == kReplicasPerPartition && crowded_zones(state).empty();
  const auto pool_of = [&](const NodeRecord& node) { return by_zone ? node.zone : std::string(); };
  std::map<std::string, Disk> pools;
  for (const auto& [id, node] : state.nodes) {
    const Disk* disk = find(id);
    if (disk == nullptr) continue;
    pools[pool_of(node)].staying += disk->staying;
    if (node.phase == NodePhase::kMember) pools[pool_of(node)].capacity += disk->capacity;
  }
  for (const auto& [id, node] : state.nodes) {
    if (disks_.contains(id)) disks_[id].mean_fill = pools[pool_of(node)].fill();
  }
}

double DiskSpace::bytes_of(model::PartitionId partition) const {
  const Leadership* group = sight_.group(partition);
  return group == nullptr ? 0 : static_cast<double>(replica_disk_bytes(group->totals));
}

const DiskSpace::Disk* DiskSpace::find(model::NodeId node) const {
  const auto found = disks_.find(node);
  return found == disks_.end() ? nullptr : &found->second;
}

uint64_t DiskSpace::missing_bytes(model::NodeId node, model::PartitionId partition) const {
  const Disk* disk = find(node);
  if (disk == nullptr) return 0;
  const double bytes = bytes_of(partition);
  const uint64_t overhead = replay_overhead_bytes(static_cast<uint64_t>(std::max(bytes, disk->largest_copy)), disk->borrowable);
  const double missing =
      bytes + std::max((disk->staying + bytes) * kDiskGrowthRoom, static_cast<double>(overhead)) - disk->available;
  return static_cast<uint64_t>(std::clamp(std::ceil(missing), 0.0, static_cast<double>(INT64_MAX)));
}

bool DiskSpace::fits(model::PartitionId partition, model::NodeId to) const {
  return !sight_.of(to).awaits_report && missing_bytes(to, partition) == 0;
}

bool DiskSpace::keeps_balance(model::PartitionId partition, model::NodeId from, model::NodeId to) const {
  if (!fits(partition, to)) return false;
  const Disk* source = find(from);
  const Disk* target = find(to);
  if (target == nullptr) return true;
  const double bytes = bytes_of(partition);
  return target->fill(bytes) <= std::max(target->mean_fill + kDiskFillSlack, source == nullptr ? 0 : source->fill(-bytes));
}

void DiskSpace::add_move(model::PartitionId partition, model::NodeId from, model::NodeId to) {
  const double bytes = bytes_of(partition);
  if (disks_.contains(from)) disks_[from].staying -= bytes;
  if (!disks_.contains(to)) return;
  disks_[to].staying += bytes;
  disks_[to].available -= bytes;
  disks_[to].largest_copy = std::max(disks_[to].largest_copy, bytes);
}

bool DiskSpace::is_too_full(model::NodeId node) const {
  const Disk* disk = find(node);
  return disk != nullptr && disk->size != 0 && disk->staying >= disk->size * kRelievableDiskShare &&
         disk->fill() > disk->mean_fill + 2 * kDiskFillSlack;
}

double DiskSpace::relief(model::PartitionId partition, model::NodeId from, model::NodeId to) const {
  if (!is_too_full(from) || !disks_.contains(to) || !fits(partition, to)) return 0;
  const Disk& source = disks_.at(from);
  const Disk& target = disks_.at(to);
  const double bytes = bytes_of(partition);
  if (bytes * static_cast<double>(source.replicas) < source.staying * kRelievingReplicaShare) return 0;
  // If the two merely changed places, an error in the estimate could send the replica back.
  if (target.fill(bytes) + kDiskFillSlack > source.fill(-bytes / 2)) return 0;
  return source.fill() - std::max(source.fill(-bytes), target.fill(bytes));
}

}  // namespace stator::cluster
