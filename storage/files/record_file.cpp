// The scan moves a window over the file. The window begins at a block, because the format's padding depends on the offset.
#include "storage/files/record_file.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

namespace stator::storage {
namespace {

constexpr uint64_t kWindowStepMax = 8 * kWalBlock;

// Appends fewer bytes only at the end of the file.
leveldb::Status extend_window(leveldb::SequentialFile& file, size_t bytes, std::string& window) {
  size_t size = window.size();
  window.resize(size + bytes);
  leveldb::Status status;
  while (size < window.size()) {
    leveldb::Slice piece;
    status = file.Read(window.size() - size, &piece, window.data() + size);
    if (!status.ok() || piece.empty()) break;
    std::memmove(window.data() + size, piece.data(), piece.size());  // Some file systems return memory of their own.
    size += piece.size();
  }
  window.resize(size);
  return status;
}

}  // namespace

leveldb::Status scan_record_file(leveldb::Env& files, const std::string& path, const RecordFileOptions& options,
                                 RecordFileScan& result) {
  result = {};
  leveldb::SequentialFile* raw = nullptr;
  leveldb::Status status = files.NewSequentialFile(path, &raw);
  const std::unique_ptr<leveldb::SequentialFile> file(raw);
  std::string window;
  for (bool at_end = false; status.ok() && !at_end;) {
    // A small file gets a small window. Within a long record it doubles, so that the record is not parsed too often.
    const size_t kept = window.size();
    const size_t step = std::max<size_t>(kept, std::clamp<uint64_t>(result.bytes, kWalBlock, kWindowStepMax));
    if (options.pace && !options.pace(step)) {
      result.problem.clear();
      break;
    }
    status = extend_window(*file, step, window);
    at_end = window.size() < kept + step;
    const uint64_t start = result.bytes - kept;
    result.bytes = start + window.size();

    WalScan scan = scan_wal(window, options.accept, result.good_end - start);
    result.records += scan.records;
    while (!scan.clean() && result.corrected_bits < options.corrected_bits_max && mend_flipped_bit(window, scan.good_end)) {
      ++result.corrected_bits;
      scan = scan_wal(window, options.accept, scan.good_end);
      result.records += scan.records;
    }
    result.good_end = start + scan.good_end;
    result.problem = std::move(scan.problem);
    if (!result.clean() && (at_end || !scan.unfinished)) {
      result.has_later_record = options.plausible && whole_record_behind(window, scan.good_end, options.plausible);
      if (!options.plausible || result.has_later_record) break;
    }
    window.erase(0, scan.good_end / kWalBlock * kWalBlock);
  }
  return status;
}

}  // namespace stator::storage
