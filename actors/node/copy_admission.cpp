// Compares the sizes that the leaders report with the free space.
#include "actors/node/copy_admission.h"

#include <algorithm>
#include <set>

#include "cluster/metadata/disk_space.h"

namespace stator::actors {
namespace {

// The log of a larger partition has been cut, so it arrives as a snapshot.
constexpr uint64_t kReplayedCopyBytesMax = uint64_t{256} << 20U;

uint64_t replayed_copy_bytes(const ClusterView& view, model::PartitionId partition) {
  const auto leader = view.leaders.details(partition);
  return leader ? std::min(cluster::replica_disk_bytes(leader->totals), kReplayedCopyBytesMax) : 0;
}

}  // namespace

std::vector<model::PartitionId> postpone_copies_without_room(const ClusterView& view, const NodeStorage& storage,
                                                             const cluster::ClusterState& state, HeldReplicas::Opening& opening) {
  std::set<model::PartitionId> copies;
  for (const auto& [partition, table] : opening) {
    const cluster::ReplicaPlace& place = *place_on(view.self(), partition);
    if (place.late && !storage.store->log().state({partition.id, place.id})) copies.insert(partition.id);
  }
  if (copies.empty()) return {};
  uint64_t promised = 0;  // to the copies in progress, which are in the log and in the items at first
  for (const HeldReplicas::Held& held : view.replicas.all()) {
    const cluster::Partition* partition = state.partitions.get(held.partition);
    const cluster::ReplicaPlace* place = partition != nullptr ? place_on(view.self(), *partition) : nullptr;
    if (place != nullptr && place->late && !copies.contains(held.partition) && !(held.port && held.port->voter))
      promised += 2 * replayed_copy_bytes(view, held.partition);
  }
  const uint64_t room = storage.disk->room_for_jobs();
  std::vector<model::PartitionId> postponed;
  for (const model::PartitionId id : copies) {
    const uint64_t bytes = replayed_copy_bytes(view, id);
    if (bytes != 0 && promised + bytes > room) {
      postponed.push_back(id);
    } else {
      promised += 2 * bytes;
    }
  }
  std::erase_if(opening, [&](const auto& one) { return std::ranges::binary_search(postponed, one.first.id); });
  return postponed;
}

}  // namespace stator::actors
