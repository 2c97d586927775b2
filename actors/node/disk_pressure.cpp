// Derives the room of each group from the nodes' health reports.
#include "actors/node/disk_pressure.h"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "actors/replica/replica_room.h"
#include "raft/membership.h"

namespace stator::actors {
namespace {

// A sync of the items writes the rows that are still in memory.
constexpr uint64_t kRoomForItemSyncBytes = uint64_t{8} * 1024 * 1024;

// A node that cannot be reached has no value.
using RoomByNode = std::map<model::NodeId, std::optional<cluster::DiskStage>>;

RoomByNode room_by_node(const ClusterView& view, const DiskGuard& disk) {
  using enum cluster::DiskStage;
  const auto room = [](bool full, bool exhausted) { return exhausted ? kExhausted : full ? kFull : kAmple; };
  RoomByNode rooms{{view.self(), room(disk.was_low(), disk.was_exhausted())}};
  for (const model::NodeId peer : view.peers.snapshot()->connected()) {
    const cluster::HealthReport report = view.peers.of(peer)->health;
    rooms[peer] = room(report.verdict.has(cluster::Impairment::kDiskFull), report.disk_exhausted);
  }
  return rooms;
}

std::vector<std::optional<cluster::DiskStage>> room_of_voters(const ClusterView& view, const cluster::ClusterState& state,
                                                              model::PartitionId id, RoomByNode& rooms) {
  const cluster::Partition* partition = state.partitions.get(id);
  if (partition == nullptr) return {};
  const auto leader = view.leaders.details(id);
  std::vector<std::optional<cluster::DiskStage>> voters;
  for (const cluster::ReplicaPlace& place : partition->replicas) {
    if (!leader || leader->members.voters.empty() || raft::is_voter(leader->members, place.id))
      voters.push_back(rooms[place.node]);
  }
  return voters;
}

}  // namespace

bool is_any_disk_full(const ClusterView& view) {
  constexpr auto kFull = cluster::Impairment::kDiskFull;
  const auto peers = view.peers.snapshot();
  return view.verdict().has(kFull) ||
         std::ranges::any_of(*peers, [](const auto& peer) { return peer.second.health.verdict.has(kFull); });
}

void update_majority_room(const ClusterView& view, const DiskGuard& disk) {
  const ClusterView::StatePtr state = view.state();
  if (!state) return;
  // The last call has to lift all restrictions, even if a disk has just filled up and is not in a verdict yet.
  RoomByNode rooms = is_any_disk_full(view) ? room_by_node(view, disk) : RoomByNode();
  for (const HeldReplicas::Held& held : view.replicas.all()) {
    if (held.port)
      held.port->room()->set_majority(cluster::stage_of_majority(room_of_voters(view, *state, held.partition, rooms)));
  }
}

uint64_t raft_log_bytes(const ClusterView& view, const NodeStorage& storage) {
  uint64_t bytes = 0;
  for (const HeldReplicas::Held& held : view.replicas.all()) {
    if (!held.port) continue;
    if (const auto log = storage.store->log().state({held.partition, held.port->replica()})) bytes += log->bytes;
  }
  return bytes;
}

void reclaim_space(const ClusterView& view, const NodeStorage& storage, bool is_short) {
  const ClusterView::StatePtr state = view.state();
  if (!state) return;
  storage.applier->set_short_of_space(is_short);
  const std::vector<HeldReplicas::Held> replicas = view.replicas.all();
  const uint64_t reserve = storage.disk->reserve();
  const bool has_large_logs = raft_log_bytes(view, storage) > reserve;
  RoomByNode rooms = room_by_node(view, *storage.disk);
  // A member that is left behind needs a snapshot, for which it may have no room. So the logs keep waiting for one that follows.
  const auto is_absent = [](std::optional<cluster::DiskStage> stage) {
    return !stage || stage == cluster::DiskStage::kExhausted;
  };
  for (const HeldReplicas::Held& held : replicas) {
    if (!held.port) continue;
    const bool gives_up = has_large_logs && std::ranges::any_of(room_of_voters(view, *state, held.partition, rooms), is_absent);
    held.port->room()->set_tight_log_bytes(is_short ? std::optional(gives_up ? reserve / replicas.size() : UINT64_MAX)
                                                    : std::nullopt);
  }
  // Logs are cut after a sync, and refused writes cause none.
  if (is_short && storage.files->free_bytes(storage.store->folder().path()) >= kRoomForItemSyncBytes)
    storage.applier->request_sync();
}

}  // namespace stator::actors
