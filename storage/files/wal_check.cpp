// The pass over the write-ahead logs before LevelDB opens them (wal_check.h says what is cut and what is
// reported).
#include "storage/files/wal_check.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <optional>
#include <vector>

#include "model/text.h"
#include "storage/files/durable_file.h"
#include "storage/files/manifest.h"
#include "storage/files/status.h"
#include "storage/files/wal_format.h"

namespace stator::storage {

namespace {

constexpr size_t kReadChunk = 1024 * 1024;

// "000012.log" -> 12.
std::optional<uint64_t> log_number(std::string_view name) {
  const auto number = model::take_number<uint64_t>(name);
  return name == ".log" ? number : std::nullopt;
}

bool differ_by_one_bit(std::string_view one, std::string_view other) {
  if (one.size() != other.size()) return false;
  int bits = 0;
  for (size_t i = 0; i < one.size(); ++i) bits += std::popcount(static_cast<unsigned char>(one[i] ^ other[i]));
  return bits == 1;
}

// The pass over one database. One use.
class WalCheck {
 public:
  WalCheck(FileSystem& files, const std::string& path, WalPolicy policy, const BatchNumber& number,
           std::optional<uint64_t> keep_to)
      : files_(files), path_(path), policy_(policy), number_(number), keep_to_(keep_to) {}

  Result<WalReport> run() {
    leveldb::Status status = files_.GetChildren(path_, &names_);
    if (!status.ok() && !files_.FileExists(path_)) return report_;  // no folder yet
    if (!status.ok()) return Failure(to_error(status, "Cannot read the folder of the database", path_));
    remove_temporary_files();
    if (!files_.FileExists(path_ + "/CURRENT")) return without_current();
    if (auto manifest = check_manifest(); !manifest) return Failure(std::move(manifest.error()));
    for (const auto& [number, table] : manifest_.tables) report_.table_bytes += table.bytes;
    if (auto logs = check_logs(); !logs) return Failure(std::move(logs.error()));
    return report_;
  }

 private:
  ErrorCode damage_code() const {
    return policy_ == WalPolicy::kTornTailOnly ? ErrorCode::kLogDamaged : ErrorCode::kCorruption;
  }
  Failure damage(const std::string& file, const std::string& what) const {
    return Failure(Error{damage_code(), what, path_ + "/" + file});
  }
  Failure io(const leveldb::Status& status, const std::string& what, const std::string& file) const {
    return Failure(to_error(status, what, path_ + "/" + file));
  }

  Failure unreadable(const leveldb::Status& status, const std::string& file) const {
    Failure failure = io(status, "Cannot read a file of the database", file);
    if (is_damage(status)) failure.error.code = damage_code();
    return failure;
  }

  // What a crash left of files that were to take another's place. LevelDB removes only its own.
  void remove_temporary_files() {
    std::erase_if(names_, [this](const std::string& name) {
      if (!name.ends_with(kTemporaryFile)) return false;
      (void)files_.RemoveFile(path_ + "/" + name);  // one that stays costs room, and nothing else
      return true;
    });
  }

  // CURRENT is durable before the first log or table comes to be.
  Result<WalReport> without_current() {
    for (const std::string& name : names_) {
      if (is_log(name) || name.ends_with(".ldb") || name.ends_with(".sst")) {
        return damage("CURRENT",
                      "The file that names the database's MANIFEST is missing, and the database is not empty");
      }
    }
    return report_;
  }

  // Not ReadFileToString: that one reads 8 KiB at a time.
  Result<std::string> read(const std::string& file) const {
    std::string contents;
    uint64_t size = 0;
    leveldb::Status status = files_.GetFileSize(path_ + "/" + file, &size);
    leveldb::SequentialFile* raw = nullptr;
    if (status.ok()) status = files_.NewSequentialFile(path_ + "/" + file, &raw);
    if (!status.ok()) return unreadable(status, file);
    const std::unique_ptr<leveldb::SequentialFile> open(raw);
    contents.reserve(size);
    std::string scratch(std::clamp<uint64_t>(size, 1, kReadChunk), '\0');
    while (true) {
      leveldb::Slice piece;
      status = open->Read(scratch.size(), &piece, scratch.data());
      if (!status.ok()) return unreadable(status, file);
      if (piece.empty()) return contents;
      contents.append(piece.data(), piece.size());
    }
  }

  // Keeps the first `size` bytes. A new file takes the old one's place in one step, so that a crash leaves
  // either.
  Result<void> cut(const std::string& file, std::string_view contents, size_t size) {
    const std::string temporary = path_ + "/" + file + std::string(kTemporaryFile);
    leveldb::Status status = write_synced_file(files_, temporary, contents.substr(0, size));
    if (status.ok()) status = files_.RenameFile(temporary, path_ + "/" + file);
    if (status.ok()) status = files_.sync_directory(path_);
    if (!status.ok()) return io(status, "Cannot write a file of the database again", file);
    report_.cut_bytes += contents.size() - size;
    return {};
  }

  void add_detail(const std::string& text) { report_.detail += (report_.detail.empty() ? "" : "; ") + text; }

  void note(const std::string& file, const WalScan& scan, size_t size) {
    add_detail(file + " is intact up to byte " + std::to_string(scan.good_end) + " of " + std::to_string(size) + " (" +
               scan.problem + ")");
  }

  // Puts a flipped bit of a log right, where `look` finds all of it good then.
  Result<bool> mend(const std::string& file, const std::string& contents, const WalScan& bad,
                    const std::function<WalScan(std::string_view)>& look) {
    std::string mended = contents;
    if (!mend_flipped_bit(mended, bad.good_end) || !look(mended).clean()) return false;
    if (auto done = cut(file, mended, mended.size()); !done) return Failure(std::move(done.error()));
    note(file, bad, contents.size());
    report_.detail += ": a flipped bit was corrected";
    ++report_.mended_bits;
    return true;
  }

  // The MANIFEST that CURRENT names. A name that is there but for one bit is that name.
  Result<std::string> manifest_name() {
    auto current = read("CURRENT");
    if (!current) return Failure(std::move(current.error()));
    std::vector<std::string> near;
    for (const std::string& name : names_) {
      if (!is_manifest(name)) continue;
      if (*current == name + "\n") return name;
      if (differ_by_one_bit(*current, name + "\n")) near.push_back(name);
    }
    if (near.size() != 1) return damage("CURRENT", "The file names a MANIFEST that does not exist");
    const std::string line = near.front() + "\n";
    if (auto done = cut("CURRENT", line, line.size()); !done) return Failure(std::move(done.error()));
    report_.detail = "a flipped bit in CURRENT was corrected";
    ++report_.mended_bits;
    return near.front();
  }

  Result<void> check_manifest() {
    auto name = manifest_name();
    if (!name) return Failure(std::move(name.error()));
    const std::string& file = *name;
    RecordFileScan scan;
    if (const leveldb::Status status = scan_manifest(files_, path_ + "/" + file, 1, manifest_, scan); !status.ok())
      return unreadable(status, file);
    if (scan.corrected_bits != 0) add_detail("a flipped bit in " + file + " was corrected");
    if (!scan.clean()) note(file, scan, scan.bytes);
    // The edits up to the first that numbers files are synced before CURRENT names the file; each one before its consequences.
    if (manifest_.next_file == 0 || scan.has_later_record)
      return damage(file, "The MANIFEST is damaged: " + (scan.clean() ? "it ends too early" : report_.detail));
    report_.mended_bits += scan.corrected_bits;
    if (!scan.clean()) report_.cut_bytes += scan.bytes - scan.good_end;
    // LevelDB's recovery keeps every table in memory that the file has ever named, and earlier releases let it grow without bound.
    const std::string folded = folded_manifest(manifest_);
    if (scan.clean() && scan.corrected_bits == 0 && !is_manifest_worth_folding(scan.bytes, folded.size())) return {};
    return cut(file, folded, folded.size());
  }

  Result<void> check_logs() {
    std::vector<std::pair<uint64_t, std::string>> logs;
    for (const std::string& name : names_) {
      const auto number = log_number(name);
      if (number && *number >= manifest_.log_number)
        logs.emplace_back(*number, name);  // older ones are in tables
    }
    std::sort(logs.begin(), logs.end());
    // A log is created, and its name synced, before the MANIFEST names it.
    if (manifest_.log_number != 0 && (logs.empty() || logs.front().first != manifest_.log_number)) {
      if (policy_ == WalPolicy::kTornTailOnly) {
        return damage("CURRENT",
                      "The write-ahead log " + std::to_string(manifest_.log_number) + " is required and missing");
      }
      report_.detail += "log " + std::to_string(manifest_.log_number) + " is missing";
      return drop_from(logs, 0);
    }
    next_sequence_ = 0;
    for (size_t i = 0; i < logs.size(); ++i) {
      auto good = check_log(logs, i);
      if (!good) return Failure(std::move(good.error()));
      if (!*good) return {};
    }
    return {};
  }

  // False where the log was cut, and those behind it dropped.
  Result<bool> check_log(const std::vector<std::pair<uint64_t, std::string>>& logs, size_t i) {
    const std::string& file = logs[i].second;
    auto contents = read(file);
    // A crash can tear the header of an encrypted log too. If synced writes were in it, the store's own checks notice that.
    if (!contents && contents.error().code == ErrorCode::kCorruption) contents = std::string(kWalHeader, '\xff');
    if (!contents) return Failure(std::move(contents.error()));
    uint64_t records = 0;
    const auto look = [this, &records, begin = next_sequence_, numbers = report_.numbers](std::string_view log) {
      next_sequence_ = begin;
      report_.numbers = numbers;
      WalScan scan = scan_wal(log, [this](std::string_view record) { return accept_batch(record); });
      records = scan.records;
      return scan;
    };
    WalScan scan = look(*contents);
    bool good = scan.clean();
    if (!good && !keep_to_) {
      auto mended = mend(file, *contents, scan, look);
      if (!mended) return Failure(std::move(mended.error()));
      good = *mended;
      if (!good) scan = look(*contents);
    }
    ++report_.logs;
    report_.records += records;
    if (good && keep_to_) {
      if (auto done = cut(file, *contents, scan.good_end); !done) return Failure(std::move(done.error()));
    }
    if (good) return true;
    note(file, scan, contents->size());
    if (policy_ == WalPolicy::kTornTailOnly) {
      const auto is_later_batch = [this](std::string_view record) {
        const auto batch = parse_wal_batch(record);
        return batch && batch->sequence >= next_sequence_;
      };
      if (i + 1 < logs.size() || whole_record_behind(*contents, scan.good_end, is_later_batch)) {
        return damage(file, "Synced writes of the Raft log are damaged: " + report_.detail);
      }
    } else {
      // Last first, and durably so before the cut: a crash between must not leave a later log behind a log
      // that looks whole.
      if (auto dropped = drop_from(logs, i + 1); !dropped) return Failure(std::move(dropped.error()));
    }
    if (auto done = cut(file, *contents, scan.good_end); !done) return Failure(std::move(done.error()));
    return false;
  }

  // Sequence numbers run on over the batches of a run, and only one run's logs are ever needed: the first
  // open of the next run writes them to tables. So a gap is a hole, even where it falls between two whole
  // records or two files.
  std::string accept_batch(std::string_view record) {
    const auto batch = parse_wal_batch(record);
    if (!batch) return "a record that is not a batch";
    const bool first = next_sequence_ == 0;
    const bool gap =
        first ? batch->sequence > manifest_.last_sequence + 1 : batch->sequence != next_sequence_;
    if (gap) return "batches are missing before sequence " + std::to_string(batch->sequence);
    if (const auto number = number_ ? number_(record) : std::nullopt) {
      if (keep_to_ && *number > *keep_to_) return "a batch that is to be removed";
      report_.numbers = {report_.numbers ? report_.numbers->first : *number, *number};
    }
    next_sequence_ = batch->sequence + batch->count;
    return {};
  }

  Result<void> drop_from(const std::vector<std::pair<uint64_t, std::string>>& logs, size_t first) {
    for (size_t i = logs.size(); i > first; --i) {
      leveldb::Status status = files_.RemoveFile(path_ + "/" + logs[i - 1].second);
      if (status.ok()) status = files_.sync_directory(path_);
      if (!status.ok()) return io(status, "Cannot delete a log that follows a torn one", logs[i - 1].second);
      ++report_.dropped_logs;
    }
    return {};
  }

  FileSystem& files_;
  const std::string& path_;
  const WalPolicy policy_;
  const BatchNumber& number_;
  const std::optional<uint64_t> keep_to_;  // set for cut_write_ahead_logs()
  std::vector<std::string> names_;
  ManifestState manifest_;
  uint64_t next_sequence_ = 0;  // that the next batch must have; 0: none was read yet
  WalReport report_;
};

}  // namespace

Result<WalReport> check_write_ahead_logs(FileSystem& files, const std::string& path, WalPolicy policy,
                                         const BatchNumber& number) {
  return WalCheck(files, path, policy, number, std::nullopt).run();
}

Result<void> cut_write_ahead_logs(FileSystem& files, const std::string& path, const BatchNumber& number, uint64_t last) {
  auto report = WalCheck(files, path, WalPolicy::kCutAtFirstBad, number, last).run();
  if (!report) return Failure(std::move(report.error()));
  return {};
}

}  // namespace stator::storage
