// What a Raft group can store when the disks of its members fill up (docs/internals/space.md). Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/log/log_entry.h"
#include "raft/messages.h"

namespace stator::cluster {

// In ascending order.
enum class DiskRoom : uint8_t {
  kExhausted,    // what is left is for compactions, elections and the metadata
  kReserveOnly,  // for writes that free space
  kAmple,
};

// The room that a majority has. A voter that cannot be reached is empty. If those are the majority, the cause is not a disk.
inline DiskRoom room_of_majority(std::vector<std::optional<DiskRoom>> voters) {
  if (voters.empty()) return DiskRoom::kAmple;
  std::ranges::sort(voters, std::greater());
  return voters[voters.size() / 2].value_or(DiskRoom::kAmple);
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
