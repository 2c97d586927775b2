// SegmentLog: the LogStore of data folder format 3. An entry is written once, to the end of the open segment file, and memory
// holds where it lies. Private to storage/log; segment_format.h has the bytes.
//
//   write     one record and one sync for a batch
//   rotation  a full segment ends with an index of its live entries. CHECKPOINT then names the segments that are needed and
//             the next open one, and holds the state of every replica. So a missing file is noticed, any segment can go
//             once its entries are dead, and a start reads only the indexes and the open segment
//   cleaning  while the closed segments take more than twice their live bytes plus four segments, the live entries of the
//             emptiest one are copied to the open one, a few with each write
//   reuse     a few dead files are kept and overwritten. A new file is filled with zeros ahead of its writer (env.h), which
//             doubles the bytes written
//
// All of this runs on the thread that writes. Only the open segment and the synced mark keep a descriptor.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <set>

#include "storage/log/log_store.h"
#include "storage/log/segment_format.h"
#include "storage/log/synced_mark.h"

namespace stator::storage {

class SegmentLog final : public LogStore {
 public:
  SegmentLog(FileSystem& files, std::string path, const EngineOptions& options, StorageObserver& observer,
             SegmentOptions segments);
  // Reads the log, or creates it, and begins a new segment. Once, before anything else. A crash in the middle leaves what the
  // next call finishes.
  Result<void> load(WalReport& report);

  Result<std::string> incarnation() const override;
  Result<void> set_incarnation(const std::string& incarnation) override;
  std::optional<Error> failure() const override { return latch_.failure(); }
  Result<void> flush() override;
  std::vector<Engine::Level> levels() const override;
  size_t scrub(const Pace& pace) override;

 private:
  struct Place {
    SegmentNumber segment = 0;  // 0: not known yet, during load()
    Extent extent;              // within the file
  };
  struct Places {
    Index first = 1;
    std::deque<Place> entries;
    // Null if the log does not hold that index.
    const Place* find(Index index) const { return index - first < entries.size() ? &entries[index - first] : nullptr; }
  };
  struct Segment {
    uint64_t bytes = 0;                 // of its records
    uint64_t live_bytes = 0;            // what its live entries would take if they were moved
    Extent index;                       // once it is closed
    std::set<ReplicaAddress> replicas;  // those that may have entries here, and that cleaning has not handled
  };

  // --- segment_log.cpp: entries
  Result<void> commit(Staged& staged) override;
  EntriesOrGap read_entries(ReplicaAddress replica, Index from, Index to, size_t max_bytes, bool exclusive) const override;
  Error damaged_entry(ReplicaAddress replica, Index index) const override;
  Error damaged_entry_in(const std::string& file, ReplicaAddress replica, Index index) const;
  Result<void> ensure_open_segment();
  void begin_record() { record_.begin({salt_, next_record_}); }
  // Appends record_ to the open segment and syncs it. Returns the segment's size before, which place_in_open() needs.
  Result<uint64_t> append_record();
  Place place_in_open(uint64_t record_start, Extent in_payload) const;
  // Updates places_ for durable steps. `entries` are the extents of all their entries, in order.
  void index_steps(std::span<const Step> steps, uint64_t record_start, std::span<const Extent> entries);
  // Requires that the replica's log holds `index`.
  void move_place(ReplicaAddress replica, Index index, Place place);
  void count_live(ReplicaAddress replica, Place place);
  void count_dead(Place place);
  std::string path_of(SegmentNumber segment) const { return path_ + "/" + segment_file_name(segment); }
  std::string checkpoint_path() const;

  // --- segment_log_upkeep.cpp: files
  Result<void> upkeep(size_t bytes_written);
  Result<void> rotate();
  std::string index_of_open_segment() const;
  Result<void> close_segment();
  Result<void> begin_segment();
  leveldb::Status create_segment_file(const std::string& path);
  Result<void> write_checkpoint();
  std::vector<SegmentNumber> dead_segments() const;
  Result<void> drop_dead_segments();
  void discard(SegmentNumber segment);
  std::optional<SegmentNumber> segment_to_clean() const;
  // Copies about `budget` bytes of a closed segment's live entries to the open one, and returns how many it copied.
  Result<size_t> move_entries(SegmentNumber from, size_t budget);
  void update_totals();
  std::optional<Error> check_segment(SegmentNumber number, uint64_t bytes, const Pace& pace) const;
  bool replace_segment(SegmentNumber number);

  // --- segment_log_load.cpp
  Result<LogCheckpoint> read_checkpoint(const std::vector<std::string>& names, WalReport& report);
  // An error, unless the log is being salvaged.
  Result<void> tolerate(Failure damage, ErrorCode reported = ErrorCode::kLogDamaged);
  Result<void> restore(LogCheckpoint checkpoint);
  // Returns the good part of the open segment.
  Result<std::string> replay_open_segment(WalReport& report);
  bool replay(SegmentOperation& operation, uint64_t record_start);
  Result<void> read_indexes(WalReport& report);
  Result<void> close_recovered_segment(std::string contents);

  FileSystem& files_;
  StorageObserver& observer_;
  const SegmentOptions options_;
  WriteLatch latch_{"log", observer_};
  const uint64_t segment_bytes_;
  DatabaseEnv env_;  // for new files: fills them with zeros ahead, and syncs the folder

  std::unordered_map<ReplicaAddress, Places> places_;  // as replicas_
  std::string incarnation_;                            // as replicas_
  std::atomic<uint64_t> total_files_{0};
  std::atomic<uint64_t> total_bytes_{0};

  // By write_mutex_:
  std::map<SegmentNumber, Segment> segments_;
  std::vector<SegmentNumber> spares_;  // dead files to be overwritten
  SegmentNumber newest_ = 0;
  std::unique_ptr<leveldb::WritableFile> file_;  // of segment newest_; null if that is closed
  SyncedMarkWriter synced_mark_{files_, options_.synced_mark};
  uint64_t salt_ = 0;
  uint32_t next_record_ = 0;
  uint64_t checkpoint_bytes_ = 0;
  bool upkeep_due_ = false;  // entries died, or cleaning has not finished
  SegmentRecord record_;
  std::string framed_;
  std::vector<Extent> extents_;
};

// Reads an extent of a segment file and offers it to `accept`. If that refuses the bytes, corrects a flipped bit in each of
// their blocks and offers them again. Corruption if it still refuses.
leveldb::Status read_extent(const leveldb::RandomAccessFile& file, Extent extent,
                            const std::function<bool(std::string_view bytes, bool repaired)>& accept);

}  // namespace stator::storage
