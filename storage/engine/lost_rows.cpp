// The file LOST is one record in the framing of LevelDB's logs. For each range it has three strings, each after its length as a
// big-endian u64: the table file's path from the store's folder, the first key and the last key. A range after all keys
// says that its file is released.
#include "storage/engine/lost_rows.h"

#include <algorithm>
#include <utility>

#include "storage/engine/key_layout.h"
#include "storage/engine/stripes.h"
#include "storage/files/durable_file.h"
#include "storage/files/status.h"
#include "storage/files/wal_format.h"

namespace stator::storage {
namespace {

// A disk with more damage than this is not worth writing to, and each read would search the list.
constexpr size_t kLostRangesMax = 1'000;

Error error_of(const LostRange& range) {
  return {ErrorCode::kCorruption, "Rows of items/ were lost in a damaged file", range.file};
}

LostRange release_of(const std::string& file) {
  const std::string after_all_keys(32, '\xff');
  return {file, after_all_keys, after_all_keys};
}

bool take_lost_string(std::string_view& in, std::string& out) {
  if (in.size() < sizeof(uint64_t) || read_u64_be(in.data()) > in.size() - sizeof(uint64_t)) return false;
  out = in.substr(sizeof(uint64_t), read_u64_be(in.data()));
  in.remove_prefix(sizeof(uint64_t) + out.size());
  return true;
}

}  // namespace

Result<std::unique_ptr<LostRows>> LostRows::open(DataFolder& folder, Mode mode, StorageObserver& observer) {
  auto lost = std::make_unique<LostRows>(folder, mode, observer);
  os::MutexLock lock(lost->mutex_);
  if (auto loaded = lost->load(); !loaded) {
    if (mode != Mode::kAllReads || loaded.error().code != ErrorCode::kCorruption) return Failure(std::move(loaded.error()));
    for (size_t i = 0; i < kStripesMax; ++i) {
      const std::string file = stripe_path(folder.items_path(), i).append("/").append(kLostRowsFile);
      lost->ranges_.push_back({file, space_prefix(SpaceId(1)), {}});
    }
  }
  lost->any_ = !lost->ranges_.empty();
  lock.unlock();
  return lost;
}

std::string LostRows::path() const { return folder_.items_path().append("/").append(kLostRowsFile); }

Result<void> LostRows::load() {
  if (!folder_.has_lost_rows() && !folder_.files().FileExists(path())) return {};
  std::string contents;
  const leveldb::Status read = leveldb::ReadFileToString(&folder_.files(), path(), &contents);
  if (!read.ok() && !read.IsNotFound() && !is_damage(read)) return Failure(to_error(read, "Cannot read a file", path()));
  while (mend_flipped_bit(contents, 0)) continue;
  const std::string store = directory_of(folder_.items_path());
  const WalScan scan = scan_wal(contents, [&](std::string_view record) REQUIRES(mutex_) {
    while (!record.empty()) {
      LostRange& range = ranges_.emplace_back();
      if (!take_lost_string(record, range.file) || !take_lost_string(record, range.first) ||
          !take_lost_string(record, range.last))
        return "malformed";
      range.file.insert(0, store);
    }
    return "";
  });
  if (read.ok() && scan.clean() && scan.records == 1) return folder_.mark_lost_rows();
  return Failure(
      Error{ErrorCode::kCorruption, "The list of the rows that were lost in damaged files is missing or damaged", path()});
}

Result<void> LostRows::save(const std::vector<LostRange>& ranges) {
  const size_t store = directory_of(folder_.items_path()).size();
  std::string record;
  for (const LostRange& range : ranges) {
    for (const std::string& text : {range.file.substr(store), range.first, range.last}) {
      append_u64_be(record, text.size());
      record += text;
    }
  }
  std::string contents;
  frame_wal_record(0, record, contents);
  if (auto written = write_durably(folder_.files(), path(), contents); !written) return written;
  return folder_.mark_lost_rows();
}

std::optional<LostRange> LostRows::find(const std::string& database, std::string_view first, std::string_view last) const {
  if (!any_) return std::nullopt;
  const os::MutexLock lock(mutex_);
  const auto found = std::ranges::find_if(ranges_, [&](const LostRange& range) {
    return range.first <= last && (range.last.empty() || first <= range.last) && directory_of(range.file) == database;
  });
  return found == ranges_.end() ? std::nullopt : std::optional(*found);
}

std::optional<Error> LostRows::refusal(const std::string& database, std::string_view first, std::string_view last) const {
  const auto range = salvages_all_reads() ? std::nullopt : find(database, first, last);
  // Every write replaces the write mark, and an old one is noticed when the stripes are compared.
  if (!range || first == write_mark_key()) return std::nullopt;
  observer_.table_damaged(error_of(*range), range->file);
  return error_of(*range);
}

size_t LostRows::report() const {
  const os::MutexLock lock(mutex_);
  for (const LostRange& range : ranges_) observer_.table_damaged(error_of(range), range.file);
  return ranges_.size();
}

std::vector<LostRange> LostRows::ranges() const {
  const os::MutexLock lock(mutex_);
  return ranges_;
}

bool LostRows::applies() const { return mode_ == Mode::kAllReads || (mode_ == Mode::kCompactions && in_background_thread()); }

Result<void> LostRows::add(const std::vector<LostRange>& ranges) {
  std::vector<LostRange> all = ranges_;
  for (const LostRange& range : ranges) {
    // Without the states of the partitions nothing can be written anyway.
    const bool has_states = directory_of(range.file) == folder_.items_path() && range.first < space_prefix(SpaceId(1));
    if (has_states && !salvages_all_reads())
      return Failure(Error{ErrorCode::kCorruption, "The states of partitions were lost in a damaged file", range.file});
    if (std::ranges::find(all, range) == all.end()) all.push_back(range);
  }
  if (all.size() == ranges_.size()) return {};
  if (!salvages_all_reads()) {
    if (all.size() > kLostRangesMax) return Failure(Error{ErrorCode::kCorruption, "Too many blocks are damaged", path()});
    if (auto saved = save(all); !saved) return saved;
  }
  ranges_ = std::move(all);
  any_ = true;
  return {};
}

bool LostRows::accept(const std::vector<LostRange>& ranges) {
  const os::MutexLock lock(mutex_);
  if (!add(ranges)) return false;
  observer_.table_damaged(error_of(ranges.front()), ranges.front().file);
  return true;
}

void LostRows::bit_corrected(const std::string& file) {
  const Error damage{ErrorCode::kCorruption, "A table file has a flipped bit", file};
  // Only the reads that salvage are followed by a new file.
  applies() ? observer_.damage_mended(damage) : observer_.table_damaged(damage, file);
}

Result<void> LostRows::examine(const std::string& file) {
  {
    const os::MutexLock lock(mutex_);
    if (examined_.contains(file)) return {};
    // Otherwise a disk that keeps nothing would restart the process for ever.
    if (repaired_.contains(file))
      return Failure(Error{ErrorCode::kCorruption, "A table file is damaged again after its repair", file});
  }
  const auto found = find_lost_ranges(folder_.files(), file);
  if (!found) return Failure(found.error());
  const os::MutexLock lock(mutex_);
  if (auto added = add(*found); !added) return added;
  examined_.insert(file);
  return {};
}

Result<void> LostRows::release_examined() {
  const os::MutexLock lock(mutex_);
  std::vector<LostRange> releases;
  for (const std::string& file : examined_) releases.push_back(release_of(file));
  return add(releases);
}

Result<void> LostRows::rewrite_released() {
  const auto record = [this](const std::vector<LostRange>& found) {
    const os::MutexLock lock(mutex_);
    return add(found);
  };
  for (const LostRange& range : ranges()) {
    if (range != release_of(range.file)) continue;
    if (auto rewritten = rewrite_table(folder_.files(), range.file, record); !rewritten) return rewritten;
    const os::MutexLock lock(mutex_);
    rewritten_.insert(range.file);
  }
  return {};
}

Result<void> LostRows::forget_rewritten() {
  const os::MutexLock lock(mutex_);
  if (rewritten_.empty()) return {};
  std::vector<LostRange> rest;
  for (const LostRange& range : ranges_) {
    if (!rewritten_.contains(range.file)) rest.push_back(range);
  }
  // FORMAT comes first, because it would take a missing list for damage.
  if (auto saved = rest.empty() ? folder_.mark_lost_rows(false) : save(rest); !saved) return saved;
  if (rest.empty()) {
    leveldb::Status removed = folder_.files().RemoveFile(path());
    if (removed.ok()) removed = folder_.files().sync_directory(folder_.items_path());
    if (!removed.ok()) return Failure(to_error(removed, "Cannot remove a file of the data folder", path()));
  }
  ranges_ = std::move(rest);
  any_ = !ranges_.empty();
  repaired_ = std::exchange(rewritten_, {});
  for (const std::string& file : repaired_) observer_.damage_mended({ErrorCode::kCorruption, "A table file was damaged", file});
  return {};
}

}  // namespace stator::storage
