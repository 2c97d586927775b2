// A graph over the points of a set. Each point that it was given is in one of three places:
//
//   waiting   not linked yet, so every search compares it
//   node      linked by HNSW (hnsw_index.h)
//   twin      listed at the node of a point that is much nearer to it than its other neighbours are. As nodes, such points would
//             fill each other's links and trap searches
//
// The node of a removed point is dead. It keeps its vector, so that paths through it remain, until a new point takes it.
//
// One thread changes a graph. Others may call the const functions meanwhile only during plan().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <set>
#include <vector>

#include "storage/vectors/build_threads.h"
#include "storage/vectors/hnsw_index.h"
#include "storage/vectors/recall_checks.h"
#include "storage/vectors/search_breadth.h"

namespace stator::storage {

class VectorGraph {
 public:
  struct Node {
    uint32_t point = kNoNumber;
    uint32_t first_twin = kNoNumber;
    float radius = 0;  // no twin is farther from the point
    uint16_t twins = 0;
    bool dead = false;
  };

  // `points` outlives it.
  explicit VectorGraph(VectorPoints& points) : points_(points), link_distance_(points), index_(link_distance_) {}
  ~VectorGraph();

  void add(uint32_t point);
  void remove(uint32_t point);
  // plan() chooses places for some waiting points, and link() puts them there. Nothing may change in between.
  void plan(BuildThreads& threads);
  void link(BuildThreads& threads);

  // REQUIRES: it has nodes.
  std::optional<SavedGraph> save() const;
  // Gives the waiting points their saved places. Returns false, and changes nothing, if too many vectors are gone or the library
  // fails. REQUIRES: it has no nodes.
  bool restore(const SavedGraph& saved);

  // Whether a search that has found `neighbors` was broad enough. None of its results has a distance above `farthest`.
  bool is_convincing(const QueryCodes& query, const std::vector<HnswIndex::Neighbor>& neighbors, double farthest) const;
  // The squared distance from a query to its nearest candidate, over that among its candidates. It is about 1 or less for a query
  // that is like the data. REQUIRES: there are neighbors.
  double remoteness(const QueryCodes& query, const std::vector<HnswIndex::Neighbor>& neighbors) const;

  const HnswIndex& index() const { return index_; }
  const SearchBreadth& breadth() const { return breadth_; }
  RecallChecks& checks() const { return checks_; }
  const std::vector<Node>& nodes() const { return nodes_; }
  const std::vector<uint32_t>& waiting() const { return waiting_; }
  uint32_t next_twin(uint32_t point) const { return places_[point].next_twin; }
  // It may mark a few more.
  const std::vector<bool>& points_with_twins() const { return has_twins_; }
  size_t live_nodes() const { return nodes_.size() - dead_.size() - dead_hubs_; }

  // The two reasons to build a new graph: too many nodes will stay dead, or have moved, which thins their links out.
  bool is_sparse() const { return dead_.size() + dead_hubs_ > waiting_.size() + nodes_.size() / 3; }
  bool is_worn() const;

  uint64_t bytes() const;
  // At most what linking so many of the waiting points adds.
  uint64_t growth_bytes(size_t points) const;
  // Of a whole graph.
  static uint64_t bytes_for(size_t points);
  static constexpr size_t kBatchMax = 256;

 private:
  struct Place {
    enum Kind : uint8_t { kNone, kWaiting, kNode, kTwin };
    Kind kind = kNone;
    uint32_t at = 0;  // in waiting_ or in nodes_
    uint32_t next_twin = kNoNumber;
  };
  struct Planned {
    uint32_t point = 0;
    double twin_distance = 0;  // squared; points that are nearer are its twins
    uint32_t twin_node = kNoNumber;
    std::vector<uint32_t> loose_nodes = {};  // neighbours whose twins are no longer near enough, as the region has become denser
  };

  void probe(Planned& planned) const;
  double separation(uint32_t a, uint32_t b) const;
  uint32_t waiting_point(uint64_t hash) const;
  void stop_waiting(uint32_t point, Place place);
  uint32_t vacant_node();
  void occupy(uint32_t node, uint32_t point);
  bool add_twin(uint32_t node, uint32_t point);
  void release_twins(uint32_t node);
  void calibrate();
  void center_links();

  VectorPoints& points_;
  LinkDistance link_distance_;
  HnswIndex index_;
  SearchBreadth breadth_;
  mutable RecallChecks checks_;
  std::vector<Place> places_;  // by point, as is the next
  std::vector<bool> has_twins_;
  std::vector<uint32_t> waiting_;
  std::vector<Node> nodes_;
  std::set<uint32_t> dead_;  // those that any point may take
  size_t dead_hubs_ = 0;     // the others
  uint64_t reused_nodes_ = 0;

  std::vector<Planned> planned_;
  std::optional<HnswIndex::Overflow> planned_overflow_;
  size_t linked_since_overflow_ = 0;
  size_t linked_since_centering_ = 0;
  size_t linked_since_checks_began_ = 0;
  size_t uncalibrated_ = 0;  // nodes that were linked since the last measurement
  std::minstd_rand random_;
};

}  // namespace stator::storage
