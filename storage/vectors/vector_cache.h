// Keeps the vectors of one partition in memory, equal to its rows, and saves their graphs (docs/internals/vectors.md).
//
//   empty ──▶ loading ── all rows are read, or the memory is full ──▶ searchable
//     ▲          │                                                        │
//     └──────────┴────────────────────────────────────────────────────────┘  an unreadable row, or too many unread changes
//
// One thread at a time calls step() and unload(), and only these change the vectors. Any thread may call the rest.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "os/read_write_gate.h"
#include "storage/items/item_store.h"
#include "storage/vectors/changed_keys.h"
#include "storage/vectors/graph_files.h"
#include "storage/vectors/partition_vectors.h"
#include "storage/vectors/vector_services.h"

namespace stator::storage {

class VectorCache {
 public:
  // `services` and `totals` outlive this. `table` holds the index.
  VectorCache(const VectorServices& services, VectorTotals& totals, const model::Table& table, PartitionId partition,
              SpaceId space);

  // Does a few milliseconds of work, except when it saves. Returns whether there is more.
  bool step();
  // Whether the last step has left the graphs for later, in favour of a burst of writes. Step again after kVectorBurstGap.
  bool defers_graphs() const { return defers_graphs_; }
  // Saves the graphs and frees the memory.
  void unload();

  void rows_applied(const ApplyBatch& batch);
  VectorCandidates search(const VectorSearch& search) const;

  VectorCacheStatus status() const;
  // Returns the encoded graphs, or an empty string if there are none. Blocks.
  std::string export_graphs() const;
  // The next steps adopt these graphs in place of the saved or current ones.
  void import_graphs(std::string encoded);

  bool is_live() const { return services_.items.is_live(partition_, space_); }

 private:
  using Clock = std::chrono::steady_clock;
  // An error completes the sentence "it is searched on disk, because ...".
  using Progress = model::Result<bool, std::string>;

  void take_import();
  Progress advance();
  Progress read_rows(ChangedKeys& keys, VectorPrecision precision);
  Progress load_rows();
  void restore_graphs();
  bool extend_graphs();
  bool should_defer_graphs() const;
  bool start_refining();
  Progress read_floats();

  // The cache plans to fill only part of its share. The rest takes the writes that arrive when it is full.
  uint64_t planned_bytes() const { return share_bytes_ - share_bytes_ / 8; }
  uint64_t spare_bytes() const;
  bool fits_refined() const { return vectors_->wanted_bytes(rows_) <= planned_bytes(); }
  bool shrink_to_share(bool more);
  bool make_room(uint64_t bytes);
  bool coarsen_to(uint64_t bytes);
  bool lacks_memory() const;

  void set_searchable(bool searchable);
  void save_if_due();
  void save();
  void discard();
  void publish_totals();

  const VectorServices& services_;
  VectorTotals& totals_;
  const std::string name_;
  const model::GlobalIndex index_;
  const PartitionId partition_;
  const SpaceId space_;
  ChangedKeys changed_{totals_.changed_key_bytes, services_.options.memory_bytes / 8};
  // The entries for which searches have asked for floats.
  mutable ChangedKeys crowded_{totals_.changed_key_bytes, services_.options.memory_bytes / 8};

  // Searches enter the gate, and read vectors_ only if it is searchable. Steps enter it to change what searches read.
  mutable os::ReadWriteGate gate_;
  std::unique_ptr<PartitionVectors> vectors_;
  bool searchable_ = false;
  mutable std::atomic<Clock::time_point> searched_until_{};  // until then, it counts as in use

  // Steps wait here for an export. At gate_ they would hold all searches back meanwhile.
  mutable os::ReadWriteGate step_gate_;

  mutable os::Mutex status_mutex_;
  VectorCacheStatus status_ GUARDED_BY(status_mutex_);
  mutable MeasuredRecall recall_ GUARDED_BY(status_mutex_);
  std::string imported_ GUARDED_BY(status_mutex_);

  // The rest belongs to the steps.
  uint64_t rows_ = 0;
  uint64_t share_bytes_ = 0;
  bool has_coarse_codes_ = false;
  Clock::time_point next_tight_refining_;
  bool graphs_lack_memory_ = false;
  Clock::time_point burst_until_;
  bool defers_graphs_ = false;
  Clock::time_point floats_lack_memory_until_;
  bool warned_of_memory_ = false;
  std::optional<std::string> reload_from_;  // while rows are read again to replace coarse codes
  std::optional<SavedGraphs> unrestored_;   // they wait until all rows are cached
  bool has_read_file_ = false;
  uint64_t wanted_bytes_ = 0;  // in totals_, as are the next four
  uint64_t counted_bytes_ = 0;
  uint64_t counted_vectors_ = 0;
  uint64_t counted_backlog_ = 0;
  uint64_t counted_on_disk_ = 0;
  bool failed_ = false;
  uint32_t failed_loads_ = 0;
  Clock::time_point next_load_;
  uint64_t unsaved_nodes_ = 0;
  bool has_file_ = false;
  Clock::time_point next_save_;
};

}  // namespace stator::storage
