// The cached entries of a vector index that share a HASH value, with their graph if they are many.
//
//   entry ──┐
//   entry ──┴─▶ point: a distinct vector ──▶ unlinked, and searched exactly; or linked, as a node of the graph
//
// Equal vectors share a point, because in a graph they would fill each other's links and trap searches. A linked point that loses
// its last entry is dead. It stays, so that paths through it do, until a new graph replaces this one.
//
// One thread changes a set. Others may call search() meanwhile only during prepare_graph() and const functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "storage/vectors/vector_graph.h"
#include "storage/vectors/vector_search.h"

namespace stator::storage {

// What the sets of a partition share.
struct VectorSpace {
  const model::VectorSpec spec;
  const size_t graph_min;  // a set with fewer points gets no graph
  const VectorDistance distance{spec};
  VectorPool pool{spec.dimensions};

  // The hashes of the inline filter attributes, in the order of `spec`. An absent one has 0.
  std::vector<uint64_t> filter_hashes(const model::Item& attributes) const;
};

struct VectorRow {
  model::ItemVersion version;
  std::vector<float> vector;  // normalized
  std::vector<uint64_t> filter_hashes;
};

class VectorSet {
 public:
  // REQUIRES: `space` outlives the set, and is not used after a set was destroyed that is not empty().
  explicit VectorSet(VectorSpace& space) : space_(space) {}
  VectorSet(const VectorSet&) = delete;
  VectorSet& operator=(const VectorSet&) = delete;

  void put(const std::string& key, const VectorRow& row);
  void erase(const std::string& key);
  void erase_outside(const model::KeyRange& range);

  // The points that a graph still has to receive. While there are any, call the next two in turn; each takes milliseconds.
  size_t backlog() const;
  void prepare_graph();
  void change_graph();
  // Frees the dead points of a graph that is due for a rebuild, without the memory for one. The others become unlinked.
  void drop_sparse_graph();

  std::optional<SavedGraph> save_graph() const;
  // Does nothing if too many of its vectors are gone. REQUIRES: the set has no graph.
  void restore_graph(const SavedGraph& saved);

  VectorCandidates search(const VectorSearch& search) const;

  bool empty() const { return points_.empty(); }
  size_t size() const { return entries_.size(); }
  // Without the components, which the pool has.
  uint64_t bytes() const;

 private:
  class Search;
  struct Entry;
  struct Point : PooledVector {
    uint64_t hash = 0;
    Entry* entries = nullptr;
    uint32_t position = 0;  // in unlinked_
    bool linked = false;
  };
  struct Entry {
    const std::string* key = nullptr;
    model::ItemVersion version;
    Point* point = nullptr;
    Entry* previous = nullptr;  // among those of the point
    Entry* next = nullptr;
    size_t position = 0;  // in entries_
  };

  Point& point_for(std::span<const float> vector);
  Point& add_point(uint64_t hash, const float* components);
  void remove_point(Point& point);
  void add_unlinked(Point& point);
  void take_unlinked(Point& point);
  Point& node(size_t number) const { return static_cast<Point&>(graph_->vector(number)); }
  size_t live_points() const { return points_.size() - dead_points_; }
  bool needs_new_graph() const { return next_graph_ || (graph_ && is_too_sparse(dead_points_, graph_->size())); }
  static bool is_too_sparse(size_t dead, size_t nodes) { return 3 * dead > nodes; }
  size_t links_per_step() const;
  void replace_graph();

  VectorSpace& space_;
  std::unordered_map<std::string, Entry> by_key_;
  std::vector<Entry*> entries_;
  std::vector<uint64_t> filter_hashes_;  // of entries_, one after the other, so that a filter reads them in sequence
  uint64_t key_bytes_ = 0;

  std::unordered_multimap<uint64_t, Point> points_;  // by hash
  std::vector<Point*> unlinked_;
  size_t dead_points_ = 0;
  std::unique_ptr<VectorGraph> graph_;
  std::unique_ptr<VectorGraph> next_graph_;  // receives the live nodes of graph_, in order; searches do not see it
  size_t copied_nodes_ = 0;                  // of graph_
};

}  // namespace stator::storage
