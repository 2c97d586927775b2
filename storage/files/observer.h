// Hooks for metrics: what the storage threads tell whoever counts. monitoring/ implements it; the default
// does nothing. Called on the committer's, applier's and readers' threads, so implementations are thread-safe
// and do not block.
#pragma once

#include <cstdint>

#include "storage/files/error.h"

namespace stator::storage {

class StorageObserver {
 public:
  virtual ~StorageObserver() = default;
  // One synced batch of log/: how long write and sync took, how many submissions and entries it carried,
  // their bytes.
  virtual void log_sync(double /*seconds*/, uint64_t /*submissions*/, uint64_t /*entries*/,
                        uint64_t /*bytes*/) {}
  // One batch of items/ (not synced): batches of partitions that it merged, rows, bytes.
  virtual void items_apply(double /*seconds*/, uint64_t /*batches*/, uint64_t /*rows*/, uint64_t /*bytes*/) {}
  virtual void items_sync(double /*seconds*/) {}
  // The applier held back for level-0 files to be compacted.
  virtual void items_throttled(double /*seconds*/) {}
  // A queue refused work because it was full: "committer", "applier" or "readers".
  virtual void queue_full(const char* /*queue*/) {}
  // The disk has returned an error for a read, which says nothing about the data.
  virtual void read_failed() {}
  // A part of the store can no longer be written (write_latch.h).
  virtual void handle_failed(const char* /*part*/, const Error& /*why*/) {}
  // What was stored is damaged: a read met it, or a scrub. The error names the file or the row. The same damage may be told
  // often.
  virtual void damage_found(const Error& /*damage*/) {}
  // The same for damage that is confined to `file`, a table file of items/, which can be repaired (storage/table_repair.h).
  virtual void table_damaged(const Error& damage, const std::string& /*file*/) { damage_found(damage); }
  // Dropped rows stay on disk until the next start, since they could not be read.
  virtual void rows_kept(const Error& /*why*/) {}
  // Whether others have what is damaged here: then who asked for it is sent to them.
  virtual bool others_hold_it() const { return false; }
  // Damage that is gone already: what was there was written anew from memory.
  virtual void damage_mended(const Error& /*damage*/) {}
  // The scrubber read so much, and has seen everything once.
  virtual void scrubbed(uint64_t /*bytes*/) {}
  virtual void scrub_done() {}
};

// For those who do not count.
StorageObserver& no_observer();

}  // namespace stator::storage
