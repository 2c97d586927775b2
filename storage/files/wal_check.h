// Our own pass over a LevelDB's write-ahead logs, before DB::Open: LevelDB reads a torn tail as a silent end
// of file, and even skips what is zeroed, so that a hole would look complete (protocol 1).
//
// Each log that the MANIFEST still needs is read record by record: the checksums must hold, records be whole,
// and the sequence numbers of the batches run on without a gap, over all logs. What is wrong is cut away, or
// reported:
//
//   kCutAtFirstBad   items/: everything from the first bad record on goes, and the later logs. The Raft log
//                    replays it.
//   kTornTailOnly    log/: every record but the last was synced before the next was written. So the end of
//                    the newest log is cut where nothing whole follows the tear; the rest is rot:
//                    kLogDamaged.
//
// The MANIFEST itself is synced record by record as well, so its torn tail is cut by the second rule. One that is much longer than
// the state that it describes is replaced with that state.
//
// A flipped bit is no tear, and is put right before either rule is asked: the records' checksums say which it was
// (wal_format.h). Otherwise one in the last record, which nothing follows, would pass for a tear, and what it held was
// acknowledged.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "storage/files/env.h"
#include "storage/files/error.h"

namespace stator::storage {

enum class WalPolicy : uint8_t { kCutAtFirstBad, kTornTailOnly };

struct WalReport {
  uint64_t logs = 0;          // that were read
  uint64_t records = 0;       // that are good
  uint64_t cut_bytes = 0;     // dropped from the log with the first bad record
  uint64_t dropped_logs = 0;  // later logs, removed
  uint64_t mended_bits = 0;   // put right
  uint64_t table_bytes = 0;   // of the files that the MANIFEST lists
  std::string detail;         // what was found, for the log; empty where all was well
  struct Numbers {
    uint64_t first = 0;
    uint64_t last = 0;
  };
  std::optional<Numbers> numbers;  // of the good batches that have one
};

// The number that the writer gave to a batch, if any. Numbers rise.
using BatchNumber = std::function<std::optional<uint64_t>(std::string_view batch)>;

// Requires that no LevelDB has `path` open. A folder without a database is fine. Repeatable: a crash in the
// middle leaves what the next call finishes. kLogDamaged, kCorruption or kIo.
Result<WalReport> check_write_ahead_logs(FileSystem& files, const std::string& path, WalPolicy policy,
                                         const BatchNumber& number = nullptr);

// After that check: removes the batches numbered above `last`, and makes the others durable. They are written again, because a
// sync would not save what an earlier process failed to sync. Repeatable too.
Result<void> cut_write_ahead_logs(FileSystem& files, const std::string& path, const BatchNumber& number, uint64_t last);

}  // namespace stator::storage
