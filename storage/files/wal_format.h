// LevelDB 1.23's log format: of its logs and MANIFESTs, and of the Raft log's segments. Private to storage/.
//
//   file     blocks of 32 KiB; less than 7 bytes at a block's end are padding
//   record   masked crc32c u32 | length u16 | type u8 | payload
//            little-endian; the checksum covers type and payload
//   type     1 full, 2 first, 3 middle, 4 last: a logical record is one full, or first, any middles, last
//   batch    sequence u64 | count u32 | rows
//            the payload in a write-ahead log; its rows have sequence, sequence + 1, ...
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace stator::storage {

inline constexpr size_t kWalBlock = 32768;
inline constexpr size_t kWalHeader = 7;
inline constexpr size_t kWalBatchHeader = 12;

// "MANIFEST-000002", and not what a crash left of one that was being written (kTemporaryFile).
bool is_manifest(std::string_view name);
// Files in this format.
inline bool is_log(std::string_view name) { return name.ends_with(".log"); }
// The files of a Raft log in segments (storage/log/segment_format.h), by their names without a folder.
inline constexpr std::string_view kSegmentPrefix = "segment-";
inline constexpr std::string_view kCheckpointFile = "CHECKPOINT";
inline constexpr std::string_view kCheckpointMagic = "stator-log";  // the start of its record
inline bool is_segment(std::string_view name) { return name.starts_with(kSegmentPrefix) && is_log(name); }
inline constexpr std::string_view kLostRowsFile = "LOST";  // storage/engine/lost_rows.h
inline bool has_records(std::string_view name) {
  return is_log(name) || is_manifest(name) || name == kCheckpointFile || name == kLostRowsFile;
}
// Behind the name of a file that takes another's place once it is whole. LevelDB's own is NUMBER.dbtmp.
inline constexpr std::string_view kTemporaryFile = ".dbtmp";

// How far a log can be trusted.
struct WalScan {
  size_t good_end = 0;   // behind the last good logical record
  uint64_t records = 0;  // good ones
  std::string problem;   // what is wrong at good_end; empty where the whole log is good
  bool unfinished = false;  // the problem is that the log ends between two fragments of a record
  bool clean() const { return problem.empty(); }
};
// Reads logical records in order until one is bad, nothing but zeros follows (a log is filled ahead of its writer, env.h),
// or `accept` answers with a problem of its own (empty:
// good). It begins at `from`, which is 0 or the end of a record.
WalScan scan_wal(std::string_view log, const std::function<std::string(std::string_view record)>& accept, size_t from = 0);

// Whether a whole logical record lies anywhere at or behind `from`, aligned with nothing, that `plausible`
// takes for one of this log (a torn record may hold bytes of a client that look like a record).
bool whole_record_behind(std::string_view log, size_t from,
                         const std::function<bool(std::string_view)>& plausible);

// Where the first record at or behind `from` (the end of a good one) whose checksum does not hold lacks one bit of being good,
// that bit is put right: it flipped after it was written, since what a crash tears lacks more. False, with `log` untouched:
// it is not so.
bool mend_flipped_bit(std::string& log, size_t from);

// Appends to `out` the bytes that add a logical record to a log of `log_bytes`.
void frame_wal_record(uint64_t log_bytes, std::string_view payload, std::string& out);
// Where in the log byte `at` of that record's payload lies.
uint64_t wal_payload_offset(uint64_t log_bytes, size_t at);
// The end in the log of `size` bytes of one payload that begin at `offset`.
uint64_t wal_payload_end(uint64_t offset, size_t size);
// Removes the header at the start of each block from `bytes`, which were read at `offset` within a payload.
void strip_wal_headers(uint64_t offset, std::string& bytes);
// How many bytes of `blocks`, which begin at the start of a block, are fragments with good checksums, and padding.
size_t intact_wal_bytes(std::string_view blocks);

struct WalBatch {
  uint64_t sequence = 0;
  uint32_t count = 0;
};
// nullopt where the payload is too short for a batch.
std::optional<WalBatch> parse_wal_batch(std::string_view payload);

// Takes one of LevelDB's varints from the front; false if there is none.
bool take_varint(std::string_view& in, uint64_t& value);

struct ManifestTable {
  uint64_t bytes = 0;
  std::string smallest;  // LevelDB's internal keys
  std::string largest;
  uint64_t level = 0;
};
// What a MANIFEST says, summed over its edits.
struct ManifestState {
  uint64_t log_number = 0;  // logs from this one on are needed; 0: none was named yet
  uint64_t last_sequence = 0;
  std::map<uint64_t, ManifestTable> tables = {};  // by number
  uint64_t next_file = 0;  // 0: none was named yet
  uint64_t previous_log = 0;
  std::string comparator = {};
  std::map<uint64_t, std::string> compact_pointers = {};  // by level: the key after which its next compaction begins
};
// Applies one edit; false, with nothing changed, where it is no edit.
bool take_manifest_edit(std::string_view edit, ManifestState& state);
// One edit that describes a whole database.
std::string encode_manifest_edit(const ManifestState& state);

}  // namespace stator::storage
