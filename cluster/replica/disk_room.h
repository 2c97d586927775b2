// Decides whether a replica has room for a piece of work, from the stages of its group's disks and its table's limit
// (docs/internals/space.md). Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "api/error.h"
#include "cluster/log/log_entry.h"
#include "cluster/wire/disk_stage.h"
#include "raft/messages.h"

namespace stator::cluster {

enum class DiskWork : uint8_t {
  kJobRows,       // of a restore, an import, a bulk put or the build of an index
  kGrowingWrite,  // makes its table larger, counting its index entries and the record of the change
  kOtherWrite,    // neither grows nor frees, or has been promised to a client: an index entry, or a write of another region
  kPreparation,   // a lock or a claim of a transaction that may free space. It leaves half of the reserve to deletions.
  kJournalEntry,  // A deletion cannot overtake the entries before it, so all of them may use a part of the reserve.
  kAppend,        // entries that a follower is to store
  kFreeingWrite,
};

struct RoomFacts {
  DiskStage own = DiskStage::kAmple;
  DiskStage group = DiskStage::kAmple;  // of a majority; for kJobRows, which must not make any follower pause, of the fullest
  bool over_limit = false;
};

enum class Shortage : uint8_t { kNone, kTableLimit, kOwnDisk, kOtherDisks };

constexpr Shortage judge_room(DiskWork work, RoomFacts facts) {
  using enum DiskStage;
  const auto stops_at = [&](DiskStage own, DiskStage group) {
    if (facts.own >= own) return Shortage::kOwnDisk;
    return facts.group >= group ? Shortage::kOtherDisks : Shortage::kNone;
  };
  switch (work) {
    case DiskWork::kJobRows:
      return facts.over_limit ? Shortage::kTableLimit : stops_at(kNoJobs, kFull);
    case DiskWork::kGrowingWrite:
      return facts.over_limit ? Shortage::kTableLimit : stops_at(kFull, kFull);
    case DiskWork::kOtherWrite:
      return stops_at(kFull, kFull);
    case DiskWork::kPreparation:
      return stops_at(kPaused, kPaused);
    case DiskWork::kJournalEntry:
      return stops_at(kPaused, kExhausted);
    case DiskWork::kAppend:
      // While the others are a majority with room, a follower saves space for the time when they need it to delete.
      return facts.own >= (facts.group < kFull ? kPaused : kExhausted) ? Shortage::kOwnDisk : Shortage::kNone;
    case DiskWork::kFreeingWrite:
      break;
  }
  return stops_at(kExhausted, kExhausted);
}

// A voter that cannot be reached has no stage. If no majority can be reached, the cause of a failure is not a disk.
inline DiskStage stage_of_majority(std::vector<std::optional<DiskStage>> voters) {
  const size_t last_needed = voters.size() / 2;
  std::erase(voters, std::nullopt);
  std::ranges::sort(voters);
  return last_needed < voters.size() ? voters[last_needed].value_or(DiskStage::kAmple) : DiskStage::kAmple;
}

// The refusals of earlier releases have no ErrorCause, so this delay is what tells a full disk from other causes of status 503.
inline constexpr uint32_t kNoRoomRetryMs = 1'000;
inline bool is_lack_of_room(const api::Error& error) {
  return error.code == api::ErrorCode::kServiceUnavailable && error.retry_after_ms == kNoRoomRetryMs;
}

// Filters the Appends of a follower that has no room for writes. To Raft, they are lost or shorter messages, so this cannot
// affect safety. Entries other than writes still pass, since a new leader serves no read before its first entry is committed.
class PausedFollower {
 public:
  // Removes the entries that have to wait. Returns false if the message is to be dropped. `last` ends the follower's log.
  bool filter(raft::Append& append, raft::Index last) {
    std::vector<raft::Entry>& entries = append.entries;
    if (append.prev_index > last) {
      // A rejection makes the leader send a whole window again, so only an entry that may be needed causes one, and only once.
      const auto needed = std::find_if_not(entries.rbegin(), entries.rend(), is_write);
      if (needed == entries.rend() || std::pair(needed->term, needed->index) <= rejected_) return false;
      rejected_ = {needed->term, needed->index};
      return true;
    }
    // Writes pass only if they stand before another entry that the group has not been able to commit.
    auto end = std::ranges::find_if(entries, is_write);
    for (auto entry = end; entry != entries.end(); ++entry) {
      if (entry->index > append.commit && !is_write(*entry)) end = entry + 1;
    }
    entries.erase(end, entries.end());
    return true;
  }

 private:
  static bool is_write(const raft::Entry& entry) {
    if (entry.kind != raft::EntryKind::kNormal || !entry.data) return false;
    const auto header = decode_log_header(*entry.data);
    return !header.ok() || header->kind == LogKind::kWrite;
  }

  std::pair<raft::Term, raft::Index> rejected_;
};

}  // namespace stator::cluster
