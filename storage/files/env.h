// The file systems that LevelDB runs on, and the wrapper that each of our databases runs in.
//
//   DatabaseEnv (one a database)  -->  FileSystem: the disk, env_memory.h, env_faulty.h
//
// DatabaseEnv closes LevelDB 1.23's hole: a rotated-out write-ahead log is closed without a sync, so that a
// later synced write would cover only the newer log. Here a log is synced before it is closed, a directory
// after a file was created or renamed in it, and a failure of either is latched: the database counts as
// failed (engine.h).
//
// Disks do one thing after the other, so what a sync finds unwritten, of this database or of another one, it waits for. Files are
// therefore written back as they grow, and whoever writes a table waits for each piece.
//
// A table gets a checksum of ours behind its end, over all of it (table_seal.h). It is read, never mapped (read_file.h).
// The MANIFEST is kept short (manifest_writer.h).
//
// A log that is synced often is filled with zeros ahead of its writer, since a sync that makes a file longer also waits
// for the file system's journal: half of the time of a small one. wal_format.h takes zeros up to a log's end for its end.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <thread>

#include "leveldb/env.h"
#include "storage/files/log_switch.h"

namespace stator::storage {

// A leveldb::Env that can also make directory entries durable. Any thread.
class FileSystem : public leveldb::EnvWrapper {
 public:
  explicit FileSystem(leveldb::Env* target) : leveldb::EnvWrapper(target) {}
  // Files created, renamed or removed in `directory` before this call survive a power loss after it.
  virtual leveldb::Status sync_directory(const std::string& directory) = 0;
  // For a file that is being written from its begin on, as another descriptor does: zeros from `offset` on, so that what is
  // written there later does not make the file longer. May do nothing.
  virtual leveldb::Status write_zeros(const std::string& /*name*/, uint64_t /*offset*/, size_t /*bytes*/) {
    return leveldb::Status::OK();
  }
  // The opposite: what write_zeros() added and nobody wrote goes. Need not be durable.
  virtual leveldb::Status truncate(const std::string& /*name*/, uint64_t /*size*/) {
    return leveldb::Status::OK();
  }
  // What was written there is on its way to the disk after this, and with `wait` all before it has arrived. May do nothing, and
  // says nothing of what goes wrong: that is for a sync, which now has less to wait for.
  virtual void write_back(const std::string& /*name*/, uint64_t /*offset*/, uint64_t /*bytes*/, bool /*wait*/) {}
  // Whether overwrite_file() is implemented.
  virtual bool can_overwrite() const { return false; }
  // Opens an existing file for writing from its start, without freeing its blocks: a sync then has no metadata to wait for.
  // What lies behind the bytes written is unspecified. NotSupported if this file cannot be used so.
  virtual leveldb::Status overwrite_file(const std::string& name, leveldb::WritableFile** /*file*/) {
    return leveldb::Status::NotSupported(name);
  }
  // Whether changes are still held back from the disk (env_staged.h). Until that ends, a file may not be opened again to append.
  virtual bool is_staging() const { return false; }
  // Room left where `directory` lies, for those who refuse writes before the disk is full; UINT64_MAX where
  // nobody knows.
  virtual uint64_t free_bytes(const std::string& /*directory*/) const { return UINT64_MAX; }
};

// The operating system's.
std::unique_ptr<FileSystem> disk_file_system();
// The folder part of a path, "." where there is none.
std::string directory_of(const std::string& path);

// Totals since the database was opened, for metrics. written_bytes / log_bytes is the write amplification.
// Written by LevelDB's threads, read by any.
struct EnvCounters {
  std::atomic<uint64_t> written_bytes{0};  // all files
  std::atomic<uint64_t> log_bytes{0};      // write-ahead logs only
  std::atomic<uint64_t> table_bytes{0};
  std::atomic<uint64_t> syncs{0};          // of files
  std::atomic<uint64_t> directory_syncs{0};
  std::atomic<uint64_t> table_changes{0};  // grows soon after each change of the database's set of tables
};

// What the owner of a database learns of its files, and decides about its background work. Called on LevelDB's threads.
class DatabaseHooks {
 public:
  // LevelDB has begun a new log, whose file may not exist yet (log_switch.h). LevelDB holds its mutex.
  virtual void log_begun(const std::string& name) = 0;
  // Returns the file through which that log is written.
  virtual std::unique_ptr<leveldb::WritableFile> log_created(std::unique_ptr<leveldb::WritableFile> log) = 0;
  virtual void log_removed(const std::string& name) = 0;
  // After an error the table is not created, and the database writes nothing more.
  virtual leveldb::Status before_table() = 0;
  // Another piece of a table was written. LevelDB does not hold its mutex.
  virtual void table_grew() = 0;
  virtual void table_removed(const std::string& name) = 0;
  // Returns true if a compaction is to get `contents`, which this fills, in the place of what the table has at `offset`.
  virtual bool read_for_compaction(const std::string& name, uint64_t offset, std::span<char> contents) = 0;
  // Calls `work`, which returns how many bytes of tables it wrote.
  virtual void run_background(const std::function<uint64_t()>& work) = 0;

 protected:
  ~DatabaseHooks() = default;
};

class SalvagePolicy;

// Whether the calling thread is one on which a DatabaseEnv runs compactions.
bool in_background_thread();
// The memory of the index and the filter of the table that the calling thread has just opened.
uint64_t take_bytes_of_opened_table();

// The Env of one database: syncs as described above, and runs its compactions on a thread of its own, so that
// a long compaction of items/ never blocks the flush of log/ (LevelDB's default is one thread for a whole
// process). Outlives its database, and is destroyed after it. Any thread.
class DatabaseEnv : public leveldb::EnvWrapper {
 public:
  enum class Background : uint8_t {
    kThread,  // work runs as it comes
    kManual,  // work waits for run_background(): a deterministic test decides when. A writer must then never
              // have to wait for a compaction: less than one write buffer between two calls.
  };
  // Requires that `files` outlives this. `zeros_ahead`: by how many bytes write-ahead logs are filled ahead of their
  // writer at a time; 0: not at all. `hooks` and `salvage` (table_salvage.h) may be null, and outlive this.
  explicit DatabaseEnv(FileSystem& files, Background background = Background::kThread, size_t zeros_ahead = 0,
                       DatabaseHooks* hooks = nullptr, SalvagePolicy* salvage = nullptr);
  ~DatabaseEnv() override;

  // From now on, logs are created and closed outside LevelDB's mutex (log_switch.h). REQUIRES: no log is open.
  void defer_log_switches() { defers_logs_ = true; }
  // Completes such a switch. REQUIRES: the caller does not hold LevelDB's mutex, unless the database is being opened.
  leveldb::Status finish_log_switch() { return log_switch_.finish(); }

  // The first failed sync of a closed log or of a directory; OK where none failed. Once set it stays.
  leveldb::Status latched() const;
  const EnvCounters& counters() const { return counters_; }
  // The file is open for writing: its end may be on its way.
  bool is_being_written(const std::string& name) const;

  // Waits until all queued work, and what it queues itself, has run. In kThread: until the thread is idle.
  void run_background();
  // Waits until the write-ahead log before the newest one is gone, or the database has failed.
  void await_removal_of_previous_log();
  // Whether work is queued or running.
  bool has_background_work() const;
  // Leaves kManual for good. Before the database is closed, since closing waits for its compaction.
  void release_background();

  // Of a table: one that is gone, or that the disk cannot read, is a Corruption.
  leveldb::Status NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) override;
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status NewAppendableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status RemoveFile(const std::string& name) override;
  void Schedule(void (*function)(void*), void* argument) override;
  // LevelDB delays each write by 1 ms from 8 tables at level 0 on. An owner with hooks paces its writers itself.
  void SleepForMicroseconds(int micros) override;

 private:
  class SyncedFile;
  class TableFile;
  struct Work {
    void (*function)(void*);
    void* argument;
  };
  leveldb::Status wrap(const std::string& name, leveldb::WritableFile* file, size_t zeros_ahead,
                       leveldb::WritableFile** out);
  leveldb::Status create_file(const std::string& name, std::unique_ptr<leveldb::WritableFile>& file);
  leveldb::Status sync_directory_of(const std::string& name);
  void latch(const leveldb::Status& status);
  void run();
  uint64_t run_work(const Work& work);

  FileSystem& files_;
  DatabaseHooks* const hooks_;
  SalvagePolicy* const salvage_;
  const size_t zeros_ahead_;
  EnvCounters counters_;
  std::atomic<bool> failed_{false};
  mutable std::mutex latch_mutex_;
  leveldb::Status latched_;             // by latch_mutex_
  std::multiset<std::string> writing_;  // by latch_mutex_: names

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Work> work_;  // by mutex_. At most one at a time: LevelDB schedules one compaction a database
  std::deque<std::string> logs_;  // by mutex_: the write-ahead logs that were created and not removed, the oldest first
  bool hold_ = false;      // by mutex_. kManual and not within run_background()
  bool manual_ = false;    // by mutex_
  bool running_ = false;   // by mutex_
  bool stopping_ = false;  // by mutex_
  std::thread thread_;     // started with the first work

  bool defers_logs_ = false;
  LogSwitch log_switch_;  // last, because closing a log uses the other fields
};

}  // namespace stator::storage
