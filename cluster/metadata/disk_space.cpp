// The term for disks is the sum of their squared overfills, each weighted by its capacity. Moves do not change the mean fill.
#include "cluster/metadata/disk_space.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <string>

#include "cluster/metadata/placement.h"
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

DiskSpace::DiskSpace(const ClusterState& state, const Sight& sight, bool has_crowded_zones) : sight_(sight) {
  struct Placed {
    double all = 0, staying = 0, copying = 0, largest_copy = 0;
    size_t replicas = 0;
  };
  std::map<model::NodeId, Placed> by_node;
  for (const auto& [id, group] : sight.groups) {
    const Partition* partition = state.partitions.get(id);
    if (partition == nullptr) continue;
    const auto bytes = static_cast<double>(replica_disk_bytes(group.totals));
    for (const ReplicaPlace& place : partition->replicas) {
      Placed& placed = by_node[place.node];
      placed.all += bytes;
      if (place.leaving) continue;
      placed.staying += bytes;
      ++placed.replicas;
      if (raft::is_voter(group.members, place.id)) continue;
      placed.copying += bytes;
      placed.largest_copy = std::max(placed.largest_copy, bytes);
    }
  }
  for (const auto& [id, node] : sight.nodes) {
    const Placed& placed = by_node[id];
    disks_[id].staying = placed.staying;
    if (!node.disk || !node.live) continue;
    const double spare = static_cast<double>(node.disk->free_bytes) - static_cast<double>(node.disk->reserved_bytes);
    // A report is seconds old, so it may also lack copies that are complete by now.
    const double measured =
        node.disk->replica_bytes ? static_cast<double>(*node.disk->replica_bytes) : placed.all - placed.copying;
    // Partitions without a leader report no size, but the node has measured them.
    const auto load = state.partitions.loads().find(id);
    const bool has_unreported = load != state.partitions.loads().end() && load->second.replicas > placed.replicas;
    const double unreported = has_unreported ? std::max(measured - placed.all + placed.copying, 0.0) : 0;
    disks_[id] = {.reported = true,
                  .size = static_cast<double>(node.disk->size_bytes),
                  .available = spare - std::max(placed.copying, placed.all - measured),
                  .staying = placed.staying + unreported,
                  .replicas = placed.replicas,
                  .largest_copy = placed.largest_copy,
                  .borrowable = node.disk->borrowable_bytes(),
                  .capacity = std::max(measured + spare, 1.0)};
  }
  set_mean_fills(state, has_crowded_zones);
}

// If each of three zones holds one copy of everything, only the disks within a zone can be evened out. Otherwise replicas also
// move between zones, which all need the same mean, or a replica could go round in a circle.
void DiskSpace::set_mean_fills(const ClusterState& state, bool has_crowded_zones) {
  std::set<std::string> zones;
  for (const auto& [id, node] : state.nodes) {
    if (node.phase == NodePhase::kMember) zones.insert(node.zone);
  }
  const bool by_zone = zones.size() == kReplicasPerPartition && !has_crowded_zones;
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
  return found == disks_.end() || !found->second.reported ? nullptr : &found->second;
}

uint64_t DiskSpace::missing_bytes(model::NodeId node, double bytes) const {
  const Disk* disk = find(node);
  if (disk == nullptr) return 0;
  const uint64_t overhead = replay_overhead_bytes(static_cast<uint64_t>(std::max(bytes, disk->largest_copy)), disk->borrowable);
  const double missing =
      bytes + std::max((disk->staying + bytes) * kDiskGrowthRoom, static_cast<double>(overhead)) - disk->available;
  return static_cast<uint64_t>(std::clamp(std::ceil(missing), 0.0, static_cast<double>(INT64_MAX)));
}

bool DiskSpace::fits(double bytes, model::NodeId to) const {
  return !sight_.of(to).awaits_report && missing_bytes(to, bytes) == 0;
}

double DiskSpace::stored_bytes(model::NodeId node) const {
  const auto found = disks_.find(node);
  return found == disks_.end() ? 0 : found->second.staying;
}

void DiskSpace::add_move(double bytes, model::NodeId from, model::NodeId to) {
  if (disks_.contains(from)) disks_[from].staying -= bytes;
  if (!disks_.contains(to)) return;
  disks_[to].staying += bytes;
  disks_[to].available -= bytes;
  disks_[to].largest_copy = std::max(disks_[to].largest_copy, bytes);
}

double DiskSpace::overfill(model::NodeId node, double bytes) const {
  const Disk* disk = find(node);
  return disk == nullptr ? 0 : std::max(disk->fill(bytes) - disk->mean_fill - kDiskFillSlack, 0.0);
}

double DiskSpace::gain(double bytes, model::NodeId from, model::NodeId to) const {
  const Disk* source = find(from);
  const Disk* target = find(to);
  if (target == nullptr) return 0;
  bytes = std::max(bytes, 4096.0);  // an empty replica will grow too
  const double cost = target->capacity * (std::pow(overfill(to, bytes), 2) - std::pow(overfill(to), 2));
  if (source == nullptr) return -cost;
  // The source counts as emptier than it is. Otherwise an error in the estimates could send the replica back.
  const auto term = [&](double added) { return std::pow(std::max(overfill(from, added) - kDiskFillSlack, 0.0), 2); };
  const double gain = (source->capacity * (term(0) - term(-bytes))) - cost;
  const bool helps = source->size != 0 && source->staying >= source->size * kRelievableDiskShare &&
                     bytes * static_cast<double>(source->replicas) >= source->staying * kRelievingReplicaShare;
  return helps ? gain : std::min(gain, 0.0);
}

}  // namespace stator::cluster
