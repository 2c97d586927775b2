// The links of a graph: hnswlib, through those of its public functions that versions 0.6 to 0.8 all have. A node holds only
// the number of its point, so codes can move and change their precision, and two graphs can share them.
//
// The const functions may run together, and so may several put() of new nodes once there is a first. Nothing else may.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "storage/vectors/link_distance.h"
#include "storage/vectors/saved_graph.h"
#include "storage/vectors/vector_points.h"

namespace stator::storage {

class HnswIndex {
 public:
  struct Neighbor {
    double distance = 0;  // an estimate
    uint32_t node = 0;
  };

  // A hub, such as a node in the middle of a topic, is the nearest of more nodes than it has links. These often have no other
  // neighbours, and the library may drop its link to any of them. So all are listed here, as sorted pairs of the library's ids.
  using Overflow = std::vector<std::pair<uint32_t, uint32_t>>;

  // One search. The library finds where it starts. The lowest layer is walked here, because searchKnn() can neither continue a
  // search nor prefetch our codes, and takes twice as long.
  class Walk {
   public:
    // The point `left_out` counts as infinitely far. The index must not change while this is used.
    Walk(const HnswIndex& index, const VectorCodec& codec, const QueryCodes& query, uint32_t left_out = kNoNumber);
    // Continues with a larger breadth. Returns up to so many nodes, the nearest first.
    std::vector<Neighbor> widen(size_t breadth, bool follows_overflow = true);
    // The nodes that it has compared and found farther than `distance`, if their points are marked.
    std::vector<Neighbor> passed_by(double distance, const std::vector<bool>& marked_points) const;

   private:
    using Ranked = std::pair<double, uint32_t>;  // a distance, and the library's id
    void visit(std::span<const uint32_t> ids);

    const HnswIndex& index_;
    const VectorCodec& codec_;
    const QueryCodes query_;
    const uint32_t left_out_;
    std::vector<bool> visited_;
    std::vector<bool> expanded_;
    std::vector<Ranked> ranked_;  // all that were visited
  };

  // Takes no memory until reserve() or restore(). `distance` outlives it.
  explicit HnswIndex(const LinkDistance& distance);
  ~HnswIndex();

  void reserve(size_t nodes);
  // Adds a node, or moves it to another point. REQUIRES: it is reserved, and the distance is prepared for all nodes.
  void put(uint32_t node, uint32_t point);

  // Takes about as long as an exact search. An outdated result is safe to use.
  Overflow find_overflow(size_t nodes) const;
  void set_overflow(Overflow overflow);
  // Lists a node that has been put since, if it depends on a hub.
  void extend_overflow(uint32_t node);
  bool is_hub(uint32_t node) const { return is_hub_[ids_of_nodes_[node]]; }

  // These two fail if the system refuses a file in memory. save() fills in only the links and the entry node.
  std::optional<SavedGraph> save() const;
  // REQUIRES: `saved` is valid, and there is a point for each of its nodes.
  bool restore(const SavedGraph& saved, std::span<const uint32_t> points);

  uint64_t bytes() const { return bytes_for(capacity_); }
  // What reserve() would add.
  uint64_t growth_bytes(size_t nodes) const { return bytes_for(capacity_for(nodes)) - bytes(); }
  static uint64_t bytes_for(size_t capacity);

 private:
  struct Library;
  std::span<const uint32_t> links_of(uint32_t id) const;
  bool depends_on(uint32_t id, uint32_t hub) const;
  size_t capacity_for(size_t nodes) const { return nodes <= capacity_ ? capacity_ : nodes + nodes / 16 + 256; }

  const std::unique_ptr<Library> library_;
  size_t capacity_ = 0;
  // The library gives ids in the order in which the threads arrive. Our nodes are its labels.
  std::vector<uint32_t> ids_of_nodes_;
  std::vector<uint32_t> points_of_ids_;
  Overflow overflow_;
  std::vector<bool> is_hub_;  // by id: whether overflow_ lists nodes for it
};

}  // namespace stator::storage
