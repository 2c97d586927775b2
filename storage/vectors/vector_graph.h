// An HNSW graph (hnswlib) over vectors that it does not own. Nodes are only added, and are numbered in that order.
//
// How many candidates a search must keep to find the true neighbours, its breadth, depends on the data, and DynamoDB's API has no
// setting for it. So the graph measures it: now and then it searches for a random one of its vectors as if it did not have
// it, and compares the result with an exact search.
//
// One thread changes a graph. Others may call the const functions at any time except during add().
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "storage/vectors/distance.h"
#include "storage/vectors/saved_graph.h"
#include "storage/vectors/vector_pool.h"

namespace stator::storage {

class VectorGraph {
 public:
  struct Neighbor {
    double distance = 0;
    const PooledVector* vector = nullptr;
  };

  explicit VectorGraph(const VectorDistance& distance);
  // REQUIRES: `saved` is valid, and there is a vector for each of its nodes.
  VectorGraph(const VectorDistance& distance, const SavedGraph& saved, std::span<PooledVector* const> vectors);
  ~VectorGraph();

  void add(PooledVector& vector);
  // Measures the recall if that is due.
  void calibrate();

  size_t size() const;
  PooledVector& vector(size_t node) const;
  uint64_t bytes() const;
  // What a new graph takes, or the next enlargement of one for this many live vectors.
  static uint64_t growth_bytes_max(uint64_t vectors) { return 3'000'000 + 100 * vectors; }
  static uint64_t restored_bytes_max(const SavedGraph& saved) { return 3'000'000 + 230 * saved.nodes.size(); }
  // The caller fills in the hashes.
  SavedGraph save() const;

  // The breadth at which a search is expected to find 99 % of the nearest `count`.
  double breadth_for(size_t count) const;
  // Whether such a search takes less time than computing the distances of `vectors`.
  static bool is_cheaper(double breadth, double vectors) { return breadth * kDistancesPerCandidate < vectors; }
  // Returns up to `breadth` nodes, the nearest first. `left_out` counts as infinitely far. REQUIRES: the graph is not empty.
  std::vector<Neighbor> search(const PooledVector& query, size_t breadth, const PooledVector* left_out = nullptr) const;

 private:
  static constexpr double kDistancesPerCandidate = 10;
  // The last stands for an exact search.
  static constexpr auto kBreadths = std::to_array<uint32_t>({40, 60, 90, 140, 220, 350, 600, 1000, 2000, 4000, 8000, UINT32_MAX});
  struct Library;

  const std::unique_ptr<Library> library_;
  std::atomic<uint32_t> breadth_ = kBreadths.front();
  std::array<double, kBreadths.size()> missed_{};  // for each breadth, the moving average of the share that was not found
  size_t calibrated_size_ = 0;
};

}  // namespace stator::storage
