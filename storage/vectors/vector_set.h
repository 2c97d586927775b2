// The cached entries of a vector index that share a HASH value, with their graph if they are many.
//
//   entry ──┐
//   entry ──┴─▶ point: a distinct vector (vector_points.h) ──▶ its place in the graph (vector_graph.h)
//
// One thread changes a set. Others may call search() and save_graph() meanwhile only during prepare_graph() and const functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/vectors/filter_columns.h"
#include "storage/vectors/measured_recall.h"
#include "storage/vectors/vector_graph.h"
#include "storage/vectors/vector_search.h"

namespace stator::storage {

struct VectorRow {
  static VectorRow of(const VectorSpace& space, std::vector<float> vector, const model::Item& attributes,
                      VectorPrecision precision);

  model::ItemVersion version;
  uint64_t vector_hash = 0;
  OwnedCode code;
  std::vector<FilterCell> cells;
};

struct SetCandidates : VectorCandidates {
  // The keys of entries whose bytes were too alike to choose among them. With floats, the next search would read fewer rows.
  std::vector<std::string> crowded = {};
  // Set if a search of the graph was checked. The rows are then those of the exact search.
  std::optional<RecallSample> sample = {};
};

class VectorSet {
 public:
  struct Entry {
    std::string key;
    model::ItemVersion version;
    uint32_t hash = 0;
    uint32_t next_in_bucket = kNoNumber;
    uint32_t point = kNoNumber;
    uint32_t previous = kNoNumber;  // among those of the point
    uint32_t next = kNoNumber;
  };

  // REQUIRES: `space` outlives the set, and is not used after a set was destroyed that is not empty().
  explicit VectorSet(VectorSpace& space) : columns_(space.spec), points_(space) {}

  // A vector that the set has already keeps the higher precision.
  void put(const std::string& key, const VectorRow& row);
  void erase(const std::string& key);
  void erase_outside(const model::KeyRange& range);

  // The points that a graph still has to receive. While there are any, call the next two in turn; each takes milliseconds, and
  // together they add about growth_bytes(VectorGraph::kBatchMax).
  size_t backlog() const;
  void prepare_graph(BuildThreads& threads);
  void change_graph(BuildThreads& threads);
  uint64_t growth_bytes(size_t points) const;

  bool needs_new_graph() const { return graph_ && !next_graph_ && (graph_->is_sparse() || graph_->is_worn()); }
  // Begins a new graph beside the old one if it fits into `spare_bytes`. Otherwise a sparse graph is dropped, and a worn one
  // stays. REQUIRES: needs_new_graph().
  void renew_graph(uint64_t spare_bytes);
  bool is_renewing() const { return next_graph_ != nullptr; }
  // Frees the unfinished new graph, or else all links and dead nodes.
  void drop_graph();

  bool has_links() const { return graph_ && !graph_->nodes().empty(); }
  // REQUIRES: has_links().
  std::optional<SavedGraph> save_graph() const { return graph_->save(); }
  // Replaces the graph, unless the saved one does not fit the vectors.
  void restore_graph(const SavedGraph& saved);

  SetCandidates search(const VectorSearch& search) const;

  bool empty() const { return entries_.empty(); }
  size_t size() const { return entries_.size(); }
  const std::vector<Entry>& entries() const { return entries_; }
  // Without the codes, which the space has.
  uint64_t bytes() const;
  uint64_t graph_bytes() const { return (graph_ ? graph_->bytes() : 0) + (next_graph_ ? next_graph_->bytes() : 0); }

 private:
  class Search;

  uint32_t find(std::string_view key) const;
  uint32_t point_for(const VectorRow& row);
  void attach(uint32_t entry, uint32_t point);
  void detach(uint32_t entry);
  void erase_at(uint32_t entry);
  void add_to_graphs(uint32_t point);
  void remove_from_graphs(uint32_t point);
  std::unique_ptr<VectorGraph> unlinked_graph();
  void finish_change();

  std::vector<Entry> entries_;
  ArrayIndex<Entry> by_key_{entries_};
  FilterColumns columns_;
  uint64_t key_bytes_ = 0;

  VectorPoints points_;
  std::vector<uint32_t> first_entries_;  // by point; kNoNumber if only a dead node has it
  size_t live_points_ = 0;
  std::unique_ptr<VectorGraph> graph_;
  std::unique_ptr<VectorGraph> next_graph_;  // replaces graph_ when it is complete; searches do not see it
};

}  // namespace stator::storage
