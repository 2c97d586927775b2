// Compares the sizes that the leaders report with the free space.
#include "actors/node/copy_admission.h"

#include <algorithm>
#include <optional>
#include <set>

#include "cluster/metadata/disk_space.h"

namespace stator::actors {
namespace {

using cluster::kReplayedCopies;

// What a replica that has `held` still lacks. Returns nothing while no leader has reported the partition's size.
std::optional<uint64_t> bytes_to_replay(const ClusterView& view, model::PartitionId partition,
                                        const model::PartitionTotals& held) {
  const auto leader = view.leaders.details(partition);
  if (!leader) return std::nullopt;
  const uint64_t all = cluster::replica_disk_bytes(leader->totals);
  return std::min(all - std::min(all, cluster::replica_disk_bytes(held)), cluster::kReplayedCopyBytesMax);
}

}  // namespace

std::vector<model::PartitionId> postpone_copies_without_room(const ClusterView& view, const NodeStorage& storage,
                                                             HeldReplicas::Opening& opening) {
  std::set<model::PartitionId> copies;
  for (const auto& [partition, table] : opening) {
    const cluster::ReplicaPlace& place = *place_on(view.self(), partition);
    if (place.late && !storage.store->log().state({partition.id, place.id})) copies.insert(partition.id);
  }
  if (copies.empty()) return {};
  // A log also has what was overwritten or deleted, and only its leader knows how much. So each copy in progress counts with a
  // whole log. On a tight disk they run one at a time, and the disk's reserve covers the last one.
  uint64_t promised = 0;
  for (const HeldReplicas::Held& held : view.replicas.all()) {
    if (copies.contains(held.partition)) continue;
    const auto lacking = bytes_to_replay(view, held.partition, held.port ? held.port->totals() : model::PartitionTotals{});
    if (lacking)
      promised += (kReplayedCopies * *lacking) + (held.port && held.port->is_voter() ? 0 : cluster::kReplayedCopyBytesMax);
  }
  const uint64_t room = storage.disk->room_for_jobs();
  std::vector<model::PartitionId> postponed;
  for (const model::PartitionId id : copies) {
    const uint64_t bytes = bytes_to_replay(view, id, {}).value_or(cluster::kReplayedCopyBytesMax);
    if (promised + bytes + cluster::replay_overhead_bytes(bytes, storage.disk->kept_from_jobs()) >= room) {
      postponed.push_back(id);
    } else {
      promised += (kReplayedCopies * bytes) + cluster::kReplayedCopyBytesMax;
    }
  }
  std::erase_if(opening, [&](const auto& one) { return std::ranges::binary_search(postponed, one.first.id); });
  return postponed;
}

}  // namespace stator::actors
