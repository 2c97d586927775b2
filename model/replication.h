// Replication: what a partition knows of the global table that it belongs to (docs/internals/regions.md). It is part of the
// table's record, so it changes with a schema entry. Plain values; pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "model/ids.h"

namespace stator::model {

// Stored; never reuse a number.
enum class MemberState : uint8_t { kCreating = 1, kActive = 2, kDeleting = 3 };
enum class Consistency : uint8_t { kEventual = 1, kStrong = 2 };
// Of a strongly consistent table. Stored; never reuse a number.
enum class JournalPhase : uint8_t {
  kNone = 0,        // the table is not strongly consistent
  kPreparing = 1,   // writes and consistent reads are refused while the source verifies that the table is empty
  kRunning = 2,     // they go through the journal
  kDissolving = 3,  // the member that is not leaving ends the journal, and keeps the table
};

// One region's replica of the table.
struct RegionMember {
  uint16_t number = 0;  // 0 for the region that had the table first; never reused
  std::string region;
  MemberState state = MemberState::kActive;
  bool witness = false;  // strong consistency only: it votes and has no items
  bool operator==(const RegionMember&) const = default;
};

struct Replication {
  uint64_t global_id = 0;    // random; the same in all members
  uint64_t epoch = 0;        // random and not 0; replaced whenever a member is added or removed
  uint16_t self = 0;         // this region's number
  uint16_t next_number = 1;  // above the number of every member, past or present
  Consistency consistency = Consistency::kEventual;
  bool filling = false;               // this replica is new and may still lack items, so it serves no clients
  Stamp journal_base;                 // strong consistency only: a write's stamp is this plus its index in the journal
  std::vector<RegionMember> members;  // in order of number, this region included
  std::string definition;             // the rest of the definition; only api/regions reads these bytes
  JournalPhase phase = JournalPhase::kNone;
  TableId journal = {};        // the hidden table that holds this region's copy of the journal, while there is a phase
  bool journal_ended = false;  // this region has applied the journal's final entry

  // Null if there is no such member.
  const RegionMember* find(uint16_t number) const {
    const auto at = std::ranges::find(members, number, &RegionMember::number);
    return at == members.end() ? nullptr : &*at;
  }
  const RegionMember* find(std::string_view region) const {
    const auto at = std::ranges::find(members, region, &RegionMember::region);
    return at == members.end() ? nullptr : &*at;
  }
  // Whether this region is being removed, and so accepts no more writes from clients.
  bool leaving() const { return find(self) && find(self)->state == MemberState::kDeleting; }
  bool strong() const { return consistency == Consistency::kStrong; }
  // Whether this region only votes. Its record of the table is hidden and has no items.
  bool witness() const { return strong() && find(self) && find(self)->witness; }
  bool operator==(const Replication&) const = default;
};

// Orders the writes to one item across regions: the greatest version wins.
struct WriteVersion {
  Stamp stamp;
  uint16_t origin = 0;  // the number of the member that a client wrote to
  auto operator<=>(const WriteVersion&) const = default;
};

}  // namespace stator::model
