// SegmentLog: writing batches, reading entries, and the index in memory that connects the two.
#include "storage/log/segment_log.h"

#include <algorithm>
#include <utility>

#include "model/assert.h"
#include "storage/files/slice.h"
#include "storage/files/status.h"
#include "storage/files/wal_format.h"
#include "storage/log/log_rows.h"

namespace stator::storage {

namespace {

// A start after a crash reads and rewrites one segment, and a log in memory holds a whole one.
constexpr uint64_t kSegmentBytesMax = 16 * 1024 * 1024;
// At least what a moved entry costs beside its row, in its record and in the index. With less, a segment full of small moved
// entries would count as mostly dead, and be moved again and again.
constexpr uint64_t kMovedEntryOverhead = 72;
constexpr size_t kFramedMemoryKept = 256 * 1024;

leveldb::Status read_file_range(const leveldb::RandomAccessFile& file, uint64_t from, uint64_t to, std::string& bytes) {
  bytes.resize(to - from);
  leveldb::Slice result;
  const leveldb::Status status = file.Read(from, bytes.size(), &result, bytes.data());
  if (result.data() != bytes.data()) bytes.assign(result.data(), result.size());
  bytes.resize(result.size());
  return status;
}

}  // namespace

leveldb::Status read_extent(const leveldb::RandomAccessFile& file, Extent extent,
                            const std::function<bool(std::string_view, bool)>& accept) {
  const uint64_t end = wal_payload_end(extent.offset, extent.size);
  std::string bytes;
  if (const leveldb::Status read = read_file_range(file, extent.offset, end, bytes); !read.ok()) return read;
  const bool whole = bytes.size() == end - extent.offset;
  strip_wal_headers(extent.offset, bytes);
  if (whole && accept(bytes, false)) return leveldb::Status::OK();

  const uint64_t first_block = extent.offset / kWalBlock * kWalBlock;
  const uint64_t blocks_end = (end + kWalBlock - 1) / kWalBlock * kWalBlock;
  if (const leveldb::Status read = read_file_range(file, first_block, blocks_end, bytes); !read.ok()) return read;
  if (bytes.size() < end - first_block) return leveldb::Status::Corruption("the file is too short");
  while (mend_flipped_bit(bytes, 0)) continue;
  bytes = bytes.substr(extent.offset - first_block, end - extent.offset);
  strip_wal_headers(extent.offset, bytes);
  return accept(bytes, true) ? leveldb::Status::OK() : leveldb::Status::Corruption("a checksum does not match");
}

SegmentLog::SegmentLog(FileSystem& files, std::string path, const EngineOptions& options, StorageObserver& observer,
                       SegmentOptions segments)
    : LogStore(std::move(path)),
      files_(files),
      observer_(observer),
      options_(std::move(segments)),
      segment_bytes_(std::min<uint64_t>(options.write_buffer_bytes, kSegmentBytesMax)),
      env_(files, DatabaseEnv::Background::kManual, options.zeros_ahead) {}

std::string SegmentLog::checkpoint_path() const { return path_ + "/" + std::string(kCheckpointFile); }

// --- Writing

Result<void> SegmentLog::ensure_open_segment() {
  if (auto failed = failure()) return Failure(std::move(*failed));
  return file_ ? Result<void>() : begin_segment();
}

Result<uint64_t> SegmentLog::append_record() {
  Segment& segment = segments_.at(newest_);
  const uint64_t start = segment.bytes;
  framed_.clear();
  frame_wal_record(start, record_.finish(), framed_);
  const size_t size = framed_.size();
  STATOR_ASSERT(start + size <= UINT32_MAX, "the committer's queue bounds a batch");
  leveldb::Status status = file_->Append(framed_);
  if (status.ok()) status = file_->Sync();
  if (framed_.capacity() > kFramedMemoryKept) std::string().swap(framed_);
  if (!status.ok()) return latch_.fail(status, path_of(newest_));
  segment.bytes += size;
  total_bytes_ += size;
  ++next_record_;
  synced_mark_.write(salt_, next_record_);
  return start;
}

Result<void> SegmentLog::commit(Staged& staged) {
  if (auto open = ensure_open_segment(); !open) return open;
  begin_record();
  extents_.clear();
  for (const Step& step : staged.steps) record_.add_update(*step.update, extents_);
  const auto start = append_record();
  if (!start) return Failure(start.error());
  index_steps(staged.steps, *start, extents_);
  publish(staged);
  // The batch is durable whatever happens now. A failure is latched, and the next write reports it.
  (void)upkeep(record_.size());
  return {};
}

Result<std::string> SegmentLog::incarnation() const {
  std::lock_guard lock(mutex_);
  return incarnation_;
}

Result<void> SegmentLog::set_incarnation(const std::string& incarnation) {
  std::lock_guard writing(write_mutex_);
  if (auto open = ensure_open_segment(); !open) return open;
  begin_record();
  record_.add_incarnation(incarnation);
  if (const auto start = append_record(); !start) return Failure(start.error());
  std::lock_guard lock(mutex_);
  incarnation_ = incarnation;
  return {};
}

// --- The index in memory

SegmentLog::Place SegmentLog::place_in_open(uint64_t record_start, Extent in_payload) const {
  return {newest_, {static_cast<uint32_t>(wal_payload_offset(record_start, in_payload.offset)), in_payload.size}};
}

void SegmentLog::count_live(ReplicaAddress replica, Place place) {
  Segment& segment = segments_.at(place.segment);
  segment.live_bytes += place.extent.size + kMovedEntryOverhead;
  segment.replicas.insert(replica);
}

void SegmentLog::count_dead(Place place) {
  if (place.segment == 0) return;
  segments_.at(place.segment).live_bytes -= place.extent.size + kMovedEntryOverhead;
  upkeep_due_ = true;
}

void SegmentLog::index_steps(std::span<const Step> steps, uint64_t record_start, std::span<const Extent> entries) {
  auto next_entry = entries.begin();
  std::lock_guard lock(mutex_);
  for (const Step& step : steps) {
    const LogUpdate& update = *step.update;
    Places& places = places_[update.replica];
    const auto keep_first = [&](size_t count) {
      for (; places.entries.size() > count; places.entries.pop_back()) count_dead(places.entries.back());
    };
    if (update.remove_with_minimum || update.reset) keep_first(0);
    if (update.remove_with_minimum) {
      places_.erase(update.replica);
      continue;
    }
    if (update.reset) places.first = update.reset->index + 1;
    if (!update.entries.empty()) keep_first(update.entries.front().index - places.first);
    for (size_t i = 0; i < update.entries.size(); ++i) {
      places.entries.push_back(place_in_open(record_start, *next_entry++));
      count_live(update.replica, places.entries.back());
    }
    for (; update.cut && places.first <= update.cut->index; ++places.first) {
      count_dead(places.entries.front());
      places.entries.pop_front();
    }
  }
}

void SegmentLog::move_place(ReplicaAddress replica, Index index, Place place) {
  std::lock_guard lock(mutex_);
  Places& places = places_.at(replica);
  count_dead(std::exchange(places.entries.at(index - places.first), place));
  count_live(replica, place);
}

// --- Reading

Error SegmentLog::damaged_entry_in(const std::string& file, ReplicaAddress replica, Index index) const {
  const Error error{ErrorCode::kCorruption,
                    "The log entry " + std::to_string(index) + " of " + to_string(replica) + " is damaged in log/", file};
  observer_.damage_found(error);
  return error;
}

Error SegmentLog::damaged_entry(ReplicaAddress replica, Index index) const { return damaged_entry_in(path_, replica, index); }

LogStore::EntriesOrGap SegmentLog::read_entries(ReplicaAddress replica, Index from, Index to, size_t max_bytes,
                                                bool exclusive) const {
  const std::optional<std::vector<Entry>> gap;
  std::vector<Place> wanted;
  {
    std::lock_guard lock(mutex_);
    const auto places = places_.find(replica);
    if (places == places_.end()) return gap;
    size_t bytes = 0;
    for (Index index = from; index <= to; ++index) {
      const Place* place = places->second.find(index);
      if (place == nullptr) return gap;
      bytes += place->extent.size - kEntryHeader;
      if (!wanted.empty() && bytes > max_bytes) break;
      wanted.push_back(*place);
    }
  }
  std::vector<Entry> entries;
  entries.reserve(wanted.size());
  std::unique_ptr<leveldb::RandomAccessFile> file;
  SegmentNumber opened = 0;
  for (const Place& place : wanted) {
    const Index index = from + entries.size();
    leveldb::Status status;
    if (std::exchange(opened, place.segment) != place.segment || !file) {  // a salvage leaves lost entries in segment 0
      leveldb::RandomAccessFile* raw = nullptr;
      status = files_.NewRandomAccessFile(path_of(place.segment), &raw);
      file.reset(raw);
    }
    const auto accept = [&](std::string_view row, bool) {
      std::optional<Entry> entry = decode_entry(entry_key(replica, index), row);
      if (entry) entries.emplace_back(std::move(*entry)).index = index;
      return entry.has_value();
    };
    if (status.ok()) status = read_extent(*file, place.extent, accept);
    if (status.ok()) continue;
    const bool lost = status.IsCorruption() || status.IsNotFound();
    if (lost && !exclusive) return gap;  // the file may have been deleted or reused since
    if (lost) return Failure(damaged_entry_in(path_of(place.segment), replica, index));
    const Error error =
        to_error(status, "Cannot read log entry " + std::to_string(index) + " of " + to_string(replica), path_of(place.segment));
    if (is_damage(status)) observer_.damage_found(error);
    return Failure(error);
  }
  return std::optional(std::move(entries));
}

}  // namespace stator::storage
