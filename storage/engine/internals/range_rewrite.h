// RangeRewrite: makes LevelDB compact ranges of keys down to its last level, which drops their deleted rows.
//
// The ranges are divided into pieces that are smaller than a table, and each piece gets probes (compaction_probes.h). LevelDB
// visits all its files to measure a piece, so only small ranges are divided by size, and large ones where their tables begin.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/engine/internals/compaction_probes.h"
#include "storage/engine/striped_engine.h"

namespace stator::storage {

// For one thread. It works in short steps, so that the caller can pace it or abandon it.
class RangeRewrite {
 public:
  using Range = StoredRange;
  enum class Deleted : uint8_t { kSome, kAll };  // of the rows in the ranges
  enum class Progress : uint8_t {
    kMore,
    kWaiting,  // for a snapshot that may still see the deleted rows, or for room on the disk
    kDone,
    kFailed,  // a read or a write
  };

  // Frees what was deleted in `engine` before this call. The engine outlives this.
  RangeRewrite(StripedEngine& engine, std::vector<Range> ranges, Deleted deleted = Deleted::kSome);
  // The same for the tables of one stripe that have entries from the key `first` to the key `last`, however few.
  RangeRewrite(StripedEngine& engine, size_t stripe, std::string first, std::string last);

  Progress step();
  // Whether the last step waited for room on the disk.
  bool lacks_room() const { return lacks_room_; }
  // The holder of the snapshot for which the last step waited. It is empty for a rewrite of one stripe, which frees no space.
  const std::string& awaited_snapshot() const { return awaited_snapshot_; }
  // What the ranges take in tables now.
  uint64_t bytes() const;

 private:
  enum class Phase : uint8_t { kFlush, kDivide, kProbe, kEnded };
  struct Undivided {
    size_t stripe = 0;
    Range keys;
    uint64_t bytes_max = 0;  // it is halved while it is larger
  };
  StripeRange stripes() const;
  bool has_room() const;
  bool awaits_snapshots();
  Progress advance();
  Progress flush();
  Progress divide_some();
  bool divide_at_tables(const Undivided& range);
  Progress probe();

  StripedEngine& engine_;
  const std::vector<Range> ranges_;
  const Deleted deleted_;
  const uint64_t next_snapshot_;  // at the start
  std::optional<size_t> only_stripe_;
  Phase phase_ = Phase::kFlush;
  bool lacks_room_ = false;
  std::string awaited_snapshot_;
  std::vector<Undivided> undivided_;
  std::optional<size_t> listed_stripe_;
  std::vector<std::string> table_starts_;  // the first keys of that stripe's tables, in order and distinct
  CompactionProbes probes_;
};

}  // namespace stator::storage
