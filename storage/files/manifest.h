// The MANIFEST of a LevelDB, read and written without LevelDB: to keep it short, for the scrub, which looks for missing files,
// and for the salvage of a damaged database. Private to storage/. Blocks on the disk; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "storage/files/env.h"
#include "storage/files/error.h"
#include "storage/files/record_file.h"
#include "storage/files/wal_format.h"

namespace stator::storage {

// "000012" and the suffix, as LevelDB names tables and logs.
std::string numbered_file(uint64_t number, const char* suffix);
// The first number in a file's name, or 0 if it has none.
uint64_t number_in_name(std::string_view name);

// Removes the sequence number and the type from a key of a table file or a MANIFEST.
std::string user_key_of(std::string_view key);

// Adds the edits of the file to `state`, up to the first bad one. The memory grows only with the tables that exist at one time.
leveldb::Status scan_manifest(leveldb::Env& files, const std::string& path, uint64_t corrected_bits_max, ManifestState& state,
                              RecordFileScan& scan);

// The contents of a MANIFEST that has the whole state in one record. LevelDB would take a file that was cut between several
// records for a database with fewer tables, and remove the others.
std::string folded_manifest(const ManifestState& state);
// Folding only after the size has doubled keeps its cost proportional to the edits.
inline bool is_manifest_worth_folding(uint64_t bytes, uint64_t folded_bytes) {
  constexpr uint64_t kBytesMin = uint64_t{1} << 20U;
  return bytes >= kBytesMin && bytes >= 2 * folded_bytes;
}

// What the MANIFEST that CURRENT names says, up to its last whole edit. kCorruption if either file is missing or unreadable.
Result<ManifestState> read_manifest(leveldb::Env& files, const std::string& database);

// Gives a database whose files do not fit together a CURRENT and a MANIFEST with which it opens. A missing table becomes an empty
// file, which table_salvage.h reports as lost. If the MANIFEST is lost, the new one has all tables at level 0 in no particular
// order, so only iterators read the database correctly. Calls `report` for each damaged file, and `unknown_loss` if rows are gone
// whose keys nothing records. Meant for files that are never committed (env_staged.h).
Result<void> rebuild_manifest(FileSystem& files, const std::string& database, const std::function<void(const Error&)>& report,
                              const std::function<void(const std::string& file)>& unknown_loss);

}  // namespace stator::storage
