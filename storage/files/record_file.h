// Reads a file in LevelDB's log format (wal_format.h) piece by piece, so that its largest record decides the memory, and not its
// length. Private to storage/. Blocks on the disk; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "leveldb/env.h"
#include "storage/files/wal_format.h"

namespace stator::storage {

struct RecordFileOptions {
  // As for scan_wal(). A record that it refuses may be passed to it again.
  std::function<std::string(std::string_view record)> accept = [](std::string_view) { return std::string(); };
  // So many records are accepted although a bit of each has flipped. The file is not changed.
  uint64_t corrected_bits_max = 0;
  // If it is set, the rest of the file after a bad record is searched for a record that it recognizes.
  std::function<bool(std::string_view record)> plausible = nullptr;
  // Called before so many bytes are read. If it returns false, the scan ends there without a problem.
  std::function<bool(size_t bytes)> pace = nullptr;
};

struct RecordFileScan : WalScan {
  uint64_t bytes = 0;  // that were read
  uint64_t corrected_bits = 0;
  bool has_later_record = false;  // The bad record is followed by a plausible one, so it is not the result of a crash.
};

// The status is that of the reads. What is wrong with the contents is in `result`.
leveldb::Status scan_record_file(leveldb::Env& files, const std::string& path, const RecordFileOptions& options,
                                 RecordFileScan& result);

}  // namespace stator::storage
