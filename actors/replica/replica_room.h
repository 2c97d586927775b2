// ReplicaRoom: keeps the facts that cluster::judge_room() needs about one replica of a table's partition, and turns its decisions
// into errors and shortened Appends (docs/internals/space.md). The node's jobs tell it about the other members' disks and the
// table's limit. Thread-safe, but only the replica calls admit() and is_paused().
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "actors/replica/disk_guard.h"
#include "cluster/items/space_rules.h"
#include "cluster/replica/disk_room.h"
#include "os/published.h"

namespace stator::actors {

// The refusal of a write while too many marks wait for the global indexes.
api::Error index_backlog_is_full();

class ReplicaRoom final : public cluster::SpaceRules {
 public:
  // `disk` outlives all calls.
  explicit ReplicaRoom(DiskGuard& disk) : disk_(disk) {}

  bool is_short() override;
  std::optional<api::Error> refuse(const cluster::SpaceEffect& effect) override;
  std::optional<api::Error> refuse_in_journal(uint64_t bytes);
  // Why the table may not grow; empty if it may.
  std::string limit_message() const { return *limit_message_.get(); }

  // Removes the entries for which this follower has no room. Returns false if the message is to be dropped.
  bool admit(raft::Append& append, raft::Index last_index);
  // Whether the last Append left this follower behind, for lack of room.
  bool is_paused() const { return paused_; }
  // As in cluster::Replica::set_tight_log_bytes().
  std::optional<uint64_t> tight_log_bytes() const { return *tight_log_bytes_.get(); }

  // As in Upkeep. While it holds, refuse() enforces the bound on marks, so that deletions can pass it.
  bool has_stalled_backlog() const { return stalled_backlog_; }

  void set_stalled_backlog(bool stalled) { stalled_backlog_ = stalled; }
  void set_majority(cluster::DiskStage stage) { majority_ = stage; }
  void set_limit_message(std::string message);
  void set_tight_log_bytes(std::optional<uint64_t> bytes) { tight_log_bytes_.set(bytes); }

 private:
  // Claims the room for `bytes` unless there is a shortage.
  cluster::Shortage take_room(cluster::DiskWork work, uint64_t bytes, bool over_limit = false);

  DiskGuard& disk_;
  std::atomic<cluster::DiskStage> majority_{cluster::DiskStage::kAmple};
  std::atomic<bool> stalled_backlog_{false};
  std::atomic<bool> over_limit_{false};  // there is a message; this spares each write the lock
  os::Published<std::string> limit_message_;
  os::Published<std::optional<uint64_t>> tight_log_bytes_;
  cluster::PausedFollower follower_;
  std::atomic<bool> paused_{false};
};

}  // namespace stator::actors
