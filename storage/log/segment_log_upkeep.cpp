// SegmentLog: beginning, closing, cleaning, dropping and scrubbing segment files. Everything but scrub() and flush() is called
// with write_mutex_ held.

#include <algorithm>
#include <utility>

#include "os/random.h"
#include "storage/files/durable_file.h"
#include "storage/files/status.h"
#include "storage/files/wal_format.h"
#include "storage/log/segment_log.h"

namespace stator::storage {

namespace {

// Logs are cut about once for each segment written, but not in step with them.
constexpr size_t kSpareSegmentsMax = 3;
// Dead space that is never cleaned, in segments: most of it is about to be dropped anyway.
constexpr uint64_t kUncleanedSegments = 4;
// A write moves about this fraction of a segment. A closed segment counts as at least so large, so that the small ones that
// restarts leave are merged too.
constexpr uint64_t kSegmentFraction = 16;
constexpr int kCleaningStepsMax = 8;  // after one write; each costs two syncs
// With very many replicas, segments grow so that checkpoints stay a small part of what is written.
constexpr uint64_t kSegmentPerCheckpoint = 8;
constexpr size_t kSegmentScrubPiece = 8 * kWalBlock;

}  // namespace

Result<void> SegmentLog::upkeep(size_t bytes_written) {
  if (std::exchange(upkeep_due_, false)) {
    if (auto dropped = drop_dead_segments(); !dropped) return dropped;
    // More than was written, so that cleaning keeps up with any load.
    size_t budget = std::max<size_t>(segment_bytes_ / kSegmentFraction, 2 * bytes_written);
    std::optional<SegmentNumber> emptiest = segment_to_clean();
    for (int step = 0; emptiest && budget > 0 && step < kCleaningStepsMax; ++step) {
      const auto moved = move_entries(*emptiest, budget);
      if (!moved) return Failure(moved.error());
      budget -= std::min(budget, *moved);
      if (auto dropped = drop_dead_segments(); !dropped) return dropped;
      emptiest = segment_to_clean();
    }
    upkeep_due_ = emptiest.has_value();
  }
  const bool full = segments_.at(newest_).bytes >= std::max(segment_bytes_, kSegmentPerCheckpoint * checkpoint_bytes_);
  return full ? rotate() : Result<void>();
}

// --- Rotation

Result<void> SegmentLog::rotate() {
  if (auto closed = close_segment(); !closed) return closed;
  return begin_segment();
}

Result<void> SegmentLog::flush() {
  std::lock_guard writing(write_mutex_);
  if (auto failed = failure()) return Failure(std::move(*failed));
  if (!file_) return {};
  if (auto closed = close_segment(); !closed) return closed;
  if (auto written = write_checkpoint(); !written) return written;
  for (const SegmentNumber spare : std::exchange(spares_, {})) (void)files_.RemoveFile(path_of(spare));
  return {};
}

std::string SegmentLog::index_of_open_segment() const {
  std::vector<IndexRun> runs;
  for (const ReplicaAddress replica : segments_.at(newest_).replicas) {
    const auto places = places_.find(replica);
    if (places == places_.end()) continue;
    Index index = places->second.first;
    bool in_run = false;
    for (const Place& place : places->second.entries) {
      const bool here = place.segment == newest_;
      if (here && !in_run) runs.push_back({replica, index, {}});
      if (here) runs.back().entries.push_back(place.extent);
      in_run = here;
      ++index;
    }
  }
  return encode_segment_index(newest_, runs);
}

Result<void> SegmentLog::close_segment() {
  begin_record();
  const Extent index = record_.add_index(index_of_open_segment());
  const auto start = append_record();
  if (!start) return Failure(start.error());
  segments_.at(newest_).index = place_in_open(*start, index).extent;
  const leveldb::Status closed = file_->Close();
  file_.reset();
  if (!closed.ok()) return latch_.fail(closed, path_of(newest_));
  return {};
}

leveldb::Status SegmentLog::create_segment_file(const std::string& path) {
  leveldb::WritableFile* raw = nullptr;
  leveldb::Status status = leveldb::Status::NotSupported("no spare file");
  if (!spares_.empty()) {
    // If the spare is gone or cannot be renamed, a new file will do.
    if (files_.RenameFile(path_of(spares_.back()), path).ok()) status = files_.overwrite_file(path, &raw);
    spares_.pop_back();
    if (status.ok()) status = files_.sync_directory(path_);
  }
  if (status.IsNotSupportedError()) status = env_.NewWritableFile(path, &raw);
  file_.reset(raw);
  // An encrypted file's header has to be durable before a checkpoint names the file.
  return status.ok() ? file_->Sync() : status;
}

Result<void> SegmentLog::begin_segment() {
  const std::string path = path_of(newest_ + 1);
  if (const leveldb::Status created = create_segment_file(path); !created.ok()) return latch_.fail(created, path);
  segments_.try_emplace(++newest_);
  salt_ = os::random<uint64_t>();
  next_record_ = 0;
  upkeep_due_ = true;
  return write_checkpoint();
}

// Requires that the open segment, if there is one, is empty.
Result<void> SegmentLog::write_checkpoint() {
  const std::vector<SegmentNumber> dead = dead_segments();
  LogCheckpoint checkpoint{incarnation_, newest_, file_ != nullptr, salt_, {}, {}, {}};
  for (const auto& [number, segment] : segments_) {
    if (segment.live_bytes > 0) checkpoint.closed.push_back({number, segment.index});
  }
  checkpoint.replicas.assign(replicas_.begin(), replicas_.end());
  checkpoint.minimum.assign(minimum_.begin(), minimum_.end());
  std::string file;
  frame_wal_record(0, encode_log_checkpoint(checkpoint), file);
  if (auto written = write_durably(files_, checkpoint_path(), file); !written) return latch_.fail(std::move(written.error()));
  checkpoint_bytes_ = file.size();
  for (const SegmentNumber number : dead) discard(number);
  update_totals();
  return {};
}

// --- Freeing space

std::vector<SegmentNumber> SegmentLog::dead_segments() const {
  std::vector<SegmentNumber> dead;
  for (const auto& [number, segment] : segments_) {
    if (segment.live_bytes == 0 && !(file_ && number == newest_)) dead.push_back(number);
  }
  return dead;
}

Result<void> SegmentLog::drop_dead_segments() {
  const std::vector<SegmentNumber> dead = dead_segments();
  if (dead.empty()) return {};
  begin_record();
  for (const SegmentNumber number : dead) record_.add_drop(number);
  if (const auto start = append_record(); !start) return Failure(start.error());
  for (const SegmentNumber number : dead) discard(number);
  update_totals();
  return {};
}

// Requires that a checkpoint or a synced record says that the segment is not needed.
void SegmentLog::discard(SegmentNumber segment) {
  // Every sync beyond the end of a short file would make it longer.
  const bool full_size = segments_.extract(segment).mapped().bytes >= segment_bytes_;
  if (full_size && spares_.size() < kSpareSegmentsMax && files_.can_overwrite()) {
    spares_.push_back(segment);
  } else {
    (void)files_.RemoveFile(path_of(segment));  // the next start removes one that stays
  }
}

std::optional<SegmentNumber> SegmentLog::segment_to_clean() const {
  uint64_t bytes = 0, live_bytes = 0;
  std::optional<SegmentNumber> emptiest;
  double lowest = 0.5;  // a fuller segment would cost more to move than it frees
  for (const auto& [number, segment] : segments_) {
    // Without replicas, what is left in it could not be read.
    if (number == newest_ || segment.replicas.empty()) continue;
    const uint64_t size = std::max(segment.bytes, segment_bytes_ / kSegmentFraction);
    bytes += size;
    live_bytes += segment.live_bytes;
    const double live = static_cast<double>(segment.live_bytes) / static_cast<double>(size);
    if (live >= lowest) continue;
    lowest = live;
    emptiest = number;
  }
  return bytes > 2 * live_bytes + kUncleanedSegments * segment_bytes_ ? emptiest : std::nullopt;
}

Result<size_t> SegmentLog::move_entries(SegmentNumber from, size_t budget) {
  std::vector<MoveOperation> moves;
  size_t bytes = 0;
  begin_record();
  std::set<ReplicaAddress>& replicas = segments_.at(from).replicas;
  while (!replicas.empty() && bytes < budget) {
    const ReplicaAddress replica = *replicas.begin();
    if (const auto places = places_.find(replica); places != places_.end()) {
      for (Index index = places->second.first; bytes < budget && places->second.find(index) != nullptr; ++index) {
        if (places->second.find(index)->segment != from) continue;
        // An entry that cannot be read stays, and keeps its segment until it is cut. The observer has been told of the damage.
        const auto read = read_entries(replica, index, index, 0, true);
        if (!read || !*read) continue;
        moves.push_back({replica, index, record_.add_move(replica, (*read)->front())});
        bytes += moves.back().entry.size;
      }
    }
    if (bytes < budget) replicas.erase(replicas.begin());
  }
  if (moves.empty()) return bytes;
  const auto start = append_record();
  if (!start) return Failure(start.error());
  for (const MoveOperation& move : moves) move_place(move.replica, move.index, place_in_open(*start, move.entry));
  return bytes;
}

void SegmentLog::update_totals() {
  uint64_t bytes = 0;
  for (const auto& [number, segment] : segments_) bytes += segment.bytes;
  total_files_ = segments_.size();
  total_bytes_ = bytes;
}

std::vector<Engine::Level> SegmentLog::levels() const { return {{0, total_files_.load(), total_bytes_.load()}}; }

// --- Scrubbing

// Checks the first `bytes` of a segment, which were synced: what lies behind them may be anything.
std::optional<Error> SegmentLog::check_segment(SegmentNumber number, uint64_t bytes, const Pace& pace) const {
  const std::string path = path_of(number);
  leveldb::RandomAccessFile* raw = nullptr;
  leveldb::Status status = files_.NewRandomAccessFile(path, &raw);
  const std::unique_ptr<leveldb::RandomAccessFile> file(raw);
  std::string scratch(std::min<uint64_t>(bytes, kSegmentScrubPiece), '\0');
  for (uint64_t at = 0; status.ok() && at < bytes; at += kSegmentScrubPiece) {
    const size_t size = std::min<uint64_t>(bytes - at, kSegmentScrubPiece);
    if (!pace(size)) return std::nullopt;
    leveldb::Slice piece;
    status = file->Read(at, size, &piece, scratch.data());
    const size_t intact = status.ok() ? intact_wal_bytes({piece.data(), piece.size()}) : size;
    if (intact < size) status = leveldb::Status::Corruption("it is intact up to byte " + std::to_string(at + intact));
  }
  if (status.ok() || !(status.IsNotFound() || is_damage(status))) return std::nullopt;
  return Error{ErrorCode::kCorruption, "A segment of the Raft log is damaged: " + status.ToString(), path};
}

// Moves the live entries out of a segment and drops it. False if some cannot be read, or a write fails.
bool SegmentLog::replace_segment(SegmentNumber number) {
  while (true) {
    std::lock_guard writing(write_mutex_);  // for one step, so that the committer gets its turns
    if (!ensure_open_segment() || (number == newest_ && !rotate()) || !drop_dead_segments()) return false;
    if (!segments_.contains(number)) break;
    if (segments_.at(number).replicas.empty()) return false;
    if (!move_entries(number, segment_bytes_ / kSegmentFraction + 1) || !upkeep(0)) return false;
  }
  std::lock_guard writing(write_mutex_);
  if (std::erase(spares_, number) > 0) (void)files_.RemoveFile(path_of(number));  // its blocks may be bad
  return true;
}

size_t SegmentLog::scrub(const Pace& pace) {
  size_t damaged = 0;
  const auto report = [&](const Error& damage, bool repaired) {
    ++damaged;
    repaired ? observer_.damage_mended(damage) : observer_.damage_found(damage);
  };
  bool stopped = false;
  const Pace until_stopped = [&](size_t bytes) { return !(stopped = stopped || !pace(bytes)); };
  std::vector<std::pair<SegmentNumber, uint64_t>> sizes;
  {
    std::lock_guard writing(write_mutex_);
    for (const auto& [number, segment] : segments_) sizes.emplace_back(number, segment.bytes);
  }
  for (const auto& [number, bytes] : sizes) {
    const auto damage = check_segment(number, bytes, until_stopped);
    if (stopped) return damaged;
    if (!damage) continue;
    {
      std::lock_guard writing(write_mutex_);
      if (!segments_.contains(number)) continue;  // it was deleted or reused meanwhile
    }
    report(*damage, replace_segment(number));
  }
  auto damage = check_records(files_, checkpoint_path(), until_stopped);
  uint64_t size = 0;
  if (const leveldb::Status found = files_.GetFileSize(checkpoint_path(), &size); found.IsNotFound() || (found.ok() && size == 0))
    damage = Error{ErrorCode::kCorruption, "The Raft log's checkpoint is missing", checkpoint_path()};
  if (damage) {
    std::unique_lock writing(write_mutex_);
    const bool rewritten = ensure_open_segment() && rotate();
    writing.unlock();
    report(*damage, rewritten);
  }
  return damaged;
}

}  // namespace stator::storage
