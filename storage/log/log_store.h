// LogStore: the Raft logs of all replicas of a store (log/). One synced batch carries the updates of many replicas.
// This class holds their states and the rules of an update. Its subclasses hold the bytes: segment files (segment_log.h),
// or a LevelDB in data folders of formats 1 and 2 (leveldb_log.h).
//
// Every entry has a checksum over its place and its content, so that damage
// is found, and the error names replica and index. write() belongs to one thread, the committer's; the rest
// may be called from any.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "raft/entry.h"
#include "storage/engine/engine.h"
#include "storage/engine/key_layout.h"
#include "storage/files/file_check.h"
#include "storage/files/wal_check.h"

namespace stator::storage {

using raft::Entry;
using raft::HardState;
using raft::Index;
using raft::Membership;
using raft::Term;

// The log's state just before its first entry: {0, 0, the first members} for a new group, else a snapshot's
// boundary. The membership in force is this one and the kMembership entries after it.
struct LogBase {
  Index index = 0;
  Term term = 0;
  Membership membership;
  bool operator==(const LogBase&) const = default;
};

// What one replica wants to be durable. All of an update becomes durable together, in the order of the
// fields.
struct LogUpdate {
  ReplicaAddress replica;
  // Drops every entry and begins the log anew behind this base: a new replica, or an installed snapshot. A
  // replica that is not known yet must begin with one. Requires base.index <= items_synced (of this update,
  // or before).
  std::optional<LogBase> reset;
  std::optional<HardState> hard_state;
  // Contiguous, the first at most last + 1 and above the base. Replaces everything from its first index on.
  std::vector<Entry> entries;
  // Everything in items/ up to this index is synced: ItemStore::sync() said so. Rises only.
  std::optional<Index> items_synced;
  // Drops the entries up to base.index, which is at most last; requires base.index <= items_synced: the log
  // is never cut above what items/ is sure to hold (protocol 1). Nothing to do where the log begins there or
  // later (a snapshot was installed meanwhile).
  std::optional<LogBase> cut;
  // Removes the replica with all that it has. From now on a replica of this partition must have at least this
  // id, over restarts too: ask minimum_replica() before creating one. Works for a replica that is not known.
  // Nothing else may be set.
  std::optional<ReplicaId> remove_with_minimum;

  size_t bytes() const;  // roughly what it costs in a queue and in the log
};

// What the log knows of a replica. All of it is held in memory and costs no read.
struct LogState {
  HardState hard_state;
  LogBase base;
  Index last = 0;      // = base.index where there are no entries
  Term last_term = 0;  // of the entry at last, or base.term
  Index items_synced = 0;
  uint64_t bytes = 0;  // of the entries, approximately: for the retention's byte cap
  Index first() const { return base.index + 1; }
};

struct SegmentOptions {
  std::string synced_mark;  // the path of that file (synced_mark.h); empty: there is none
  // Loads what is left of a damaged log, and tells the observer: kLogDamaged if it may end early, and kCorruption if reads
  // of some entries will fail.
  bool salvage = false;
};

class LogStore {
 public:
  // Reads the state of all replicas. kCorruption where a row is damaged; the error names it.
  static Result<std::unique_ptr<LogStore>> open(std::unique_ptr<Engine> engine);
  // The same for a log in segment files, which is created if `path` has none. Cuts a torn end and corrects flipped bits, as
  // `report` then says; kLogDamaged if synced records or files are lost. Of `options`, write_buffer_bytes is the size of a
  // segment (up to 16 MiB), and zeros_ahead applies. Requires that `files` and `observer` outlive the log.
  static Result<std::unique_ptr<LogStore>> open_segments(FileSystem& files, const std::string& path,
                                                         const EngineOptions& options, StorageObserver& observer,
                                                         WalReport& report, SegmentOptions segments = {});
  virtual ~LogStore() = default;

  std::vector<ReplicaAddress> replicas() const;  // sorted
  std::optional<LogState> state(ReplicaAddress replica) const;
  // The smallest id that a replica of this partition may have here; 0 where none was removed yet.
  ReplicaId minimum_replica(PartitionId partition) const;

  // One synced batch for all updates, in their order; a replica may have several. Where it fails nothing of
  // it counts, the in-memory state is unchanged, and the handle never writes again. An update that breaks
  // LogUpdate's requirements is a bug of ours and trips an assertion.
  Result<void> write(std::span<const LogUpdate> updates);

  // Entries from..to (inclusive) in order, at least one, then no more than max_bytes of data. kCompacted
  // where `from` is below first(); fewer than asked where the log ends before `to`; empty where from > last.
  // kCorruption names the entry.
  Result<std::vector<Entry>> read(ReplicaAddress replica, Index from, Index to, size_t max_bytes) const;
  // The term at an index from base.index to last. kCompacted below, kNotFound above.
  Result<Term> term(ReplicaAddress replica, Index index) const;
  // Reads and checks every entry of a replica: for a scrub, and where a restart wants to be sure.
  Result<void> verify(ReplicaAddress replica) const;

  // The data folder's incarnation that this log was created under (layout.h); empty in a fresh log.
  virtual Result<std::string> incarnation() const = 0;
  virtual Result<void> set_incarnation(const std::string& incarnation) = 0;

  // The first failed write, as every later one reports it; nullopt while all is well.
  virtual std::optional<Error> failure() const = 0;
  // Leaves nothing for the next open to replay: before a clean close.
  virtual Result<void> flush() = 0;
  // Files and their bytes, for metrics. Segments count as level 0.
  virtual std::vector<Engine::Level> levels() const = 0;
  // The LevelDB that holds the log; null if segments do.
  virtual Engine* database() { return nullptr; }
  // Checks the files that are not a database()'s, repairs what it can, and tells the observer. Returns how many were damaged.
  virtual size_t scrub(const Pace& /*pace*/) { return 0; }

 protected:
  // An update, with what a subclass needs to know of its replica.
  struct Step {
    const LogUpdate* update = nullptr;
    bool existed = false;    // before the update
    Index base = 0;          // before
    Index last = 0;          // before
    Index items_synced = 0;  // after
    ReplicaId minimum;       // of the partition, after a removal
  };
  // Updates applied to copies of the states, so that nothing in memory changes unless they are durable.
  struct Staged {
    std::vector<Step> steps;
    std::unordered_map<ReplicaAddress, std::optional<LogState>> states;  // nullopt: removed
    std::unordered_map<PartitionId, ReplicaId> minimum;
  };
  using EntriesOrGap = Result<std::optional<std::vector<Entry>>>;

  explicit LogStore(std::string path) : path_(std::move(path)) {}

  // Returns the requirement of LogUpdate that `update` breaks, or null. `update` must outlive `staged`.
  const char* stage(Staged& staged, const LogUpdate& update) const;
  // Makes the staged states the current ones.
  void publish(Staged& staged);

  // Makes the steps durable, all or none, and then publishes them. Called with write_mutex_ held.
  virtual Result<void> commit(Staged& staged) = 0;
  // As read(), for a range that was within the log a moment ago. nullopt if an entry is not where it should be, which a
  // concurrent write can cause. With `exclusive`, write_mutex_ is held.
  virtual EntriesOrGap read_entries(ReplicaAddress replica, Index from, Index to, size_t max_bytes, bool exclusive) const = 0;
  // The error for a damaged entry. Tells the observer.
  virtual Error damaged_entry(ReplicaAddress replica, Index index) const = 0;

  const std::string path_;
  mutable std::mutex write_mutex_;  // held over a whole write(); taken before mutex_
  mutable std::mutex mutex_;
  // Changed with both mutexes held, so either is enough to read them.
  std::unordered_map<ReplicaAddress, LogState> replicas_;
  std::unordered_map<PartitionId, ReplicaId> minimum_;

 private:
  EntriesOrGap read_range(ReplicaAddress replica, Index from, Index to, size_t max_bytes, bool exclusive) const;
};

}  // namespace stator::storage
