// ChangeLog: the log's entries of which a table's stream shows something, kept beside items/ as they are, for as long as streams
// can be read. Each partition has a log of its own, in files that hold entries back to back:
//
//   stores/0/changes/PARTITION-NUMBER-FIRST      FIRST: entries from this index on, up to the next file's
//
// NUMBER tells the logs of one partition's replicas apart: a snapshot brings a whole log under a new one, and the state that
// names it makes both true at once (PartitionState::changes). What is not synced yet is also in memory, and read from there;
// after a crash it comes again from log/, which is cut only where this is synced (log_keeper.h). Old files are deleted whole.
//
// The state also records the first file and the last synced entry, and a file ends with the entry before the next one's FIRST. So
// the log knows which entries it must have, and a read of any that are damaged or missing fails.
//
// Thread-safe. keep() and sync() are the applier's.
#pragma once

#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "os/mutex.h"
#include "storage/files/env.h"
#include "storage/files/error.h"
#include "storage/files/file_check.h"
#include "storage/files/observer.h"
#include "storage/files/write_latch.h"
#include "storage/items/partition_state.h"
#include "storage/log/log_keeper.h"

namespace stator::storage {

struct ChangeLogOptions {
  size_t file_bytes = 16 * 1024 * 1024;  // a file that has so much is the last one no more
  uint64_t bytes_max = 0;                // of all files: the oldest go first; 0: no bound, as on a disk
};

class ItemStore;

// What the rest of the store says about one log at the start.
struct StoredChanges {
  ChangesId id;
  ChangesExtent extent = {};
  // Entries behind extent.synced are taken from the newest file if they are whole and not above this index. Later ones may never
  // have reached the disk, and come from the Raft log again.
  raft::Index trusted = UINT64_MAX;
  raft::Index synced = 0;      // up to here all entries were synced, as the Raft log says
  model::Stamp stamp = {};     // no entry is newer, if it is set
  bool trims_recorded = true;  // otherwise files before the first one that is there count as trimmed
};

class ChangeLog final : public LogKeeper {
 public:
  using EntryBytes = std::shared_ptr<const std::string>;

  // `held`: the logs that there are; files of others are deleted. Damage is no error here, but is told to the observer. Extents
  // are recorded in `states`, unless that is null. Requires that `files`, `observer` and `states` outlive it.
  static Result<std::unique_ptr<ChangeLog>> open(FileSystem& files, std::string path, const std::vector<StoredChanges>& held,
                                                 ChangeLogOptions options = {}, StorageObserver& observer = no_observer(),
                                                 ItemStore* states = nullptr);
  ~ChangeLog() override;

  Result<void> keep(std::span<const ApplyBatch> batches) override;
  bool would_write(const ApplyBatch& batch) const override;
  void applied(std::span<const ApplyBatch> batches) override;
  Result<void> sync() override;

  // --- writing, beside the applier ---

  // Takes the entries above last(); the others are there. Syncs now and then, so that memory stays bounded.
  Result<void> append(ChangesId id, std::span<const EntryBytes> entries);
  // Before the first append: everything below this index is gone already. `source` is the extent of the log that is copied.
  void begin_at(ChangesId id, raft::Index index, const ChangesExtent& source = {});
  // Makes this one durable.
  Result<void> sync(ChangesId id);
  // Deletes a log that no state names.
  Result<void> remove(ChangesId id);
  // Returns the place right after an entry's last stream record, or nothing if it has none.
  using EndOfRecords = std::optional<model::StreamPlace> (*)(std::string_view entry);
  // Deletes files whose entries are all stamped before `gone`; one that was begun before `old` is to be closed.
  struct Horizon {
    model::Stamp gone;
    model::Stamp old;
    EndOfRecords end_of_records = nullptr;   // null if no stream needs an exact complete_from()
    std::optional<model::Stamp> clock = {};  // if the newest entry is in its future, all entries count as old and gone
  };
  Result<void> trim(const std::function<Horizon(ChangesId)>& horizon_of);
  Result<void> trim(model::Stamp gone, model::Stamp old) {
    return trim([=](ChangesId) { return Horizon{gone, old}; });
  }

  // While the result lives, no entry at or above its value is trimmed. That value is the log's first index, and its owner raises
  // it as it reads on.
  using Hold = std::shared_ptr<std::atomic<raft::Index>>;
  Hold hold(ChangesId id) const;

  // --- reading ---

  // Of the newest entry; 0: there was none.
  raft::Index last(ChangesId id) const;
  // Entries below this index may be gone; 0: none are.
  raft::Index begin(ChangesId id) const;
  // No stream record at or after this place is gone. It is at most begin().
  model::StreamPlace complete_from(ChangesId id) const;
  // What is durable.
  ChangesExtent extent(ChangesId id) const;
  // Entries from `from` on, in order, at least one, then no more than bytes_max. Empty where there are none. kCorruption if the
  // first may be a damaged one.
  Result<std::vector<EntryBytes>> read(ChangesId id, raft::Index from, size_t bytes_max) const;
  // The index of the first entry that is stamped at `stamp` or later; nothing where there is none yet.
  Result<std::optional<raft::Index>> find(ChangesId id, model::Stamp stamp) const;
  // Calls `then` once an entry from `from` on is applied, the log goes, or the time is over: at once, or later on whichever
  // thread sees to it. Short.
  using TimePoint = std::chrono::steady_clock::time_point;
  void when_there(ChangesId id, raft::Index from, TimePoint deadline, std::function<void()> then);
  // Looks whose time is over.
  void wake_overdue(TimePoint now);
  // Of the first entry that there is, as of the last trim() or begin; 0: there is none.
  model::Stamp oldest() const { return model::Stamp{oldest_micros_.load(std::memory_order_relaxed)}; }
  // Of all files.
  uint64_t bytes() const { return total_bytes_.load(std::memory_order_relaxed); }
  // The size of one partition's entries, synced or not.
  uint64_t bytes(model::PartitionId partition) const;
  uint64_t bytes_max() const { return options_.bytes_max; }

  // Reads all files, and tells the observer of those that are damaged. Returns their number. It goes through them in
  // descending order, and skips those for which `is_due`, if set, returns false.
  size_t scrub(const Pace& pace, const std::function<bool(ChangesId, raft::Index first)>& is_due = nullptr);
  // The index behind the last damage that a scrub has found; 0: it found none.
  raft::Index intact_from(ChangesId id) const;

 private:
  static constexpr size_t kReadBytes = 256 * 1024;
  static constexpr uint64_t kMarkBytes = 64 * 1024;  // between two marks
  static constexpr size_t kFirstDigits = 20;         // in a file's name
  static std::string what_of(ChangesId id);
  struct Mark {  // now and then within a file: where an entry begins
    raft::Index index = 0;
    uint64_t offset = 0;
  };
  // What of it is durable.
  struct File {
    raft::Index first = 0;
    raft::Index through = 0;  // the last entry; first - 1: there is none
    uint64_t bytes = 0;
    model::Stamp oldest;  // of the first entry, and of the last; 0: there is none, or it was not read since the start
    model::Stamp newest;
    std::vector<Mark> marks;
    bool has_entries() const { return through >= first; }
  };
  struct Recent {
    raft::Index index = 0;
    model::Stamp stamp;
    EntryBytes bytes;
  };
  struct Waiting {
    TimePoint deadline;
    std::function<void()> then;
  };
  struct Watch {
    raft::Index applied = 0;  // the last entry whose rows are in items/, since somebody looked
    std::vector<Waiting> waiting;
  };
  struct Log {
    std::deque<File> files;     // the oldest first
    std::deque<Recent> recent;  // behind them: not durable yet
    raft::Index last = 0;
    model::Stamp newest;  // no entry in the files is newer; 0: not known
    raft::Index intact_from = 0;
    model::StreamPlace complete_from;  // as in ChangesExtent
    size_t unwritten_bytes = 0;
    // The writer's alone:
    EndOfRecords end_of_records = nullptr;  // of the last trim()
    ChangesExtent recorded;
    raft::Index begins = 1;                      // the first file's name
    std::unique_ptr<leveldb::WritableFile> out;  // of files.back(), while some of it is not synced
    bool appends = false;                        // to files.back(); else the next write begins a file
    File written;                                // files.back() with what is on its way to it
    size_t written_entries = 0;                  // of `recent`
    size_t unsynced_bytes = 0;
    bool closes = false;  // once it is synced
  };

  ChangeLog(FileSystem& files, std::string path, ChangeLogOptions options, StorageObserver& observer, ItemStore* states)
      : files_(files), path_(std::move(path)), options_(options), observer_(observer), states_(states) {}
  // change_log_load.cpp
  Result<void> load(const std::vector<StoredChanges>& held) REQUIRES(write_mutex_);
  Result<void> load_log(const StoredChanges& stored, std::vector<raft::Index> firsts) REQUIRES(write_mutex_);
  Result<void> load_end(const StoredChanges& stored, File& file) REQUIRES(write_mutex_);
  static ChangesExtent extent_of(const Log& log, size_t without_files = 0);
  std::string name_of(ChangesId id, raft::Index first) const;
  // Logs are added and removed under both mutexes, so either is enough to find one. An annotation cannot express that.
  std::map<ChangesId, Log>& writer_logs() REQUIRES(write_mutex_) NO_THREAD_SAFETY_ANALYSIS { return logs_; }
  Result<void> add(ChangesId id, std::span<const EntryBytes> entries) REQUIRES(write_mutex_);
  void leave_file_if_changed(ChangesId id, Log& log) REQUIRES(write_mutex_);
  Result<void> write(ChangesId id, Log& log) REQUIRES(write_mutex_);
  Result<void> sync(ChangesId id, Log& log) REQUIRES(write_mutex_);
  Result<void> sync_names() REQUIRES(write_mutex_);
  Result<void> begin_file(ChangesId id, Log& log, raft::Index first) REQUIRES(write_mutex_);
  Result<void> close_file(ChangesId id, Log& log) REQUIRES(write_mutex_);
  Result<void> begin_empty_file(ChangesId id, Log& log) REQUIRES(write_mutex_);
  Result<void> release_file(ChangesId id, Log& log) REQUIRES(write_mutex_);
  bool record(ChangesId id, Log& log, const ChangesExtent& extent) REQUIRES(write_mutex_);
  // The first files of a log, which are to be deleted.
  struct Drop {
    Drop(ChangesId log_id, const Log& log, size_t count);
    ChangesId id;
    std::vector<File> files;
    EndOfRecords end_of_records;
    model::StreamPlace complete_from;  // of the log; find_last_record() moves it past these files
  };
  Result<std::vector<Drop>> find_old_files(const std::function<Horizon(ChangesId)>& horizon_of);
  void find_last_record(Drop& drop) const;
  size_t count_unheld_files(ChangesId id, const Log& log) const REQUIRES(write_mutex_);  // from the oldest on
  Result<void> drop_files(const std::vector<Drop>& drops) REQUIRES(write_mutex_);
  Result<void> keep_within_bounds() REQUIRES(write_mutex_);
  bool is_older(ChangesId id, const Log& log, size_t file, model::Stamp horizon) const;
  // 0 if the file has no entry that can be read.
  model::Stamp oldest_of(ChangesId id, const File& file) const;
  Error damaged(ChangesId id, const File& file, raft::Index after) const;
  // Returns the index behind the file's last damage; 0 if there is none, or that is not known.
  raft::Index check_file(ChangesId id, const File& file, const Pace& pace) const;
  Result<std::vector<EntryBytes>> read_file(ChangesId id, const File& file, raft::Index from, size_t bytes_max,
                                            std::vector<Mark>& marks) const;

  FileSystem& files_;
  const std::string path_;
  const ChangeLogOptions options_;
  StorageObserver& observer_;
  ItemStore* const states_;
  WriteLatch latch_{"changes", observer_};
  mutable os::Mutex write_mutex_;                             // one writer at a time; before mutex_
  bool new_files_ GUARDED_BY(write_mutex_) = false;           // their names are not durable yet
  mutable os::Mutex mutex_;                                   // for what readers see; only who has write_mutex_ changes it
  mutable std::map<ChangesId, Log> logs_ GUARDED_BY(mutex_);  // except for the writer's fields
  std::map<ChangesId, Watch> watches_ GUARDED_BY(mutex_);
  mutable std::multimap<ChangesId, Hold::weak_type> holds_ GUARDED_BY(write_mutex_);
  std::atomic<uint64_t> total_bytes_{0}, oldest_micros_{0};
};

}  // namespace stator::storage
