// Which part of the disk's reserve each kind of write may use.
#include "actors/replica/replica_room.h"

#include <utility>

namespace stator::actors {
namespace {

api::Error no_disk_room(bool here, const char* consequence) {
  constexpr uint32_t kRetryAfterMs = 1'000;
  const std::string cause = here ? "The disk of this node is nearly full: " : "Too few replicas have room on their disks: ";
  return api::service_unavailable(cause + consequence, kRetryAfterMs).error;
}

}  // namespace

std::optional<api::Error> ReplicaRoom::refuse(const cluster::SpaceEffect& effect) {
  using enum cluster::DiskRoom;
  if (effect.frees) {
    if (majority_ != kExhausted && disk_.claim(effect.written_bytes, disk_.floor())) return std::nullopt;
    return no_disk_room(majority_ != kExhausted || disk_.was_exhausted(),
                        "the reserve is used up, so deletions wait too. If this lasts, delete a table or enlarge the disk");
  }
  if (std::string message = limit_message(); effect.grows_table && !message.empty())
    return api::validation_error(std::move(message)).error;
  if (disk_.was_low()) return no_disk_room(true, "writes are refused until it has room, unless they free space");
  if (majority_ != kAmple) return no_disk_room(false, "writes are refused until a majority has room, unless they free space");
  return std::nullopt;
}

std::optional<api::Error> ReplicaRoom::refuse_in_journal(uint64_t bytes) {
  const bool exhausted = majority_ == cluster::DiskRoom::kExhausted;
  if (!exhausted && (!disk_.was_low() || disk_.claim(bytes, disk_.reserve() / 2))) return std::nullopt;
  return no_disk_room(disk_.was_low(), "half of the reserve is used, so strongly consistent tables refuse deletions too");
}

bool ReplicaRoom::admit(raft::Append& append, raft::Index last_index) {
  uint64_t bytes = 0;
  if (append.prev_index <= last_index) {  // otherwise Raft rejects it
    for (const raft::Entry& entry : append.entries) bytes += entry.data ? entry.data->size() : 0;
  }
  // While the others are a majority with room, this replica saves half of its reserve for the time when they need it to delete.
  const bool dispensable = disk_.was_low() && majority_ == cluster::DiskRoom::kAmple;
  paused_ = false;
  if (disk_.claim(bytes, dispensable ? disk_.reserve() / 2 : disk_.floor())) return true;
  const size_t offered = append.entries.size();
  const bool passes = follower_.filter(append, last_index);
  paused_ = append.prev_index > last_index || append.entries.size() != offered;
  return passes;
}

void ReplicaRoom::set_limit_message(std::string message) {
  if (over_limit_.exchange(!message.empty()) || !message.empty()) limit_message_.set(std::move(message));
}

}  // namespace stator::actors
