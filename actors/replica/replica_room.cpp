// The messages for each kind of shortage, and the pause of a follower.
#include "actors/replica/replica_room.h"

#include <utility>

namespace stator::actors {
namespace {

using cluster::DiskWork;
using cluster::Shortage;

std::optional<api::Error> no_disk_room(Shortage shortage, const char* consequence) {
  if (shortage == Shortage::kNone) return std::nullopt;
  const std::string cause =
      shortage == Shortage::kOwnDisk ? "The disk of this node is nearly full: " : "Too few replicas have room on their disks: ";
  return api::service_unavailable(cause + consequence, cluster::kNoRoomRetryMs).error;
}

}  // namespace

api::Error index_backlog_is_full() {
  return api::throughput_exceeded("Too many writes wait for the table's global secondary indexes; retry later").error;
}

Shortage ReplicaRoom::take_room(DiskWork work, uint64_t bytes, bool over_limit) {
  const Shortage shortage = cluster::judge_room(work, {disk_.stage_with_claims(), majority_, over_limit});
  if (shortage == Shortage::kNone) disk_.claim(bytes);
  return shortage;
}

// No write is refused unless a growing one is.
bool ReplicaRoom::is_short() {
  return stalled_backlog_ ||
         cluster::judge_room(DiskWork::kGrowingWrite, {disk_.stage(), majority_, over_limit_}) != Shortage::kNone;
}

std::optional<api::Error> ReplicaRoom::refuse(const cluster::SpaceEffect& effect) {
  // The number of items bounds the marks that deletions can add.
  if (stalled_backlog_ && !effect.only_deletes) return index_backlog_is_full();
  if (effect.may_free_later) {
    return no_disk_room(take_room(DiskWork::kPreparation, effect.written_bytes),
                        "half of the reserve is used, so transactions are refused. Single deletions still work");
  }
  if (effect.frees) {
    return no_disk_room(take_room(DiskWork::kFreeingWrite, effect.written_bytes),
                        "the reserve is used up, so deletions wait too. If this lasts, delete a table or enlarge the disk");
  }
  std::string limit = limit_message();
  const DiskWork work = effect.grows_table ? DiskWork::kGrowingWrite : DiskWork::kOtherWrite;
  const Shortage shortage = take_room(work, effect.written_bytes, !limit.empty());
  if (shortage == Shortage::kTableLimit) return api::validation_error(std::move(limit)).error;
  return no_disk_room(shortage, shortage == Shortage::kOwnDisk
                                    ? "writes are refused until it has room, unless they free space"
                                    : "writes are refused until a majority has room, unless they free space");
}

std::optional<api::Error> ReplicaRoom::refuse_in_journal(uint64_t bytes) {
  // Like other writes, they claim nothing until the disk is full.
  const Shortage shortage = disk_.was_low() ? take_room(DiskWork::kJournalEntry, bytes)
                                            : cluster::judge_room(DiskWork::kJournalEntry, {disk_.stage(), majority_});
  return no_disk_room(shortage, "half of the reserve is used, so strongly consistent tables refuse deletions too");
}

bool ReplicaRoom::admit(raft::Append& append, raft::Index last_index) {
  uint64_t bytes = 0;
  if (append.prev_index <= last_index) {  // otherwise Raft rejects it
    for (const raft::Entry& entry : append.entries) bytes += entry.data ? entry.data->size() : 0;
  }
  paused_ = false;
  if (take_room(DiskWork::kAppend, bytes) == Shortage::kNone) return true;
  const size_t offered = append.entries.size();
  const bool passes = follower_.filter(append, last_index);
  paused_ = append.prev_index > last_index || append.entries.size() != offered;
  return passes;
}

void ReplicaRoom::set_limit_message(std::string message) {
  if (over_limit_.exchange(!message.empty()) || !message.empty()) limit_message_.set(std::move(message));
}

}  // namespace stator::actors
