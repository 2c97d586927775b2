// The distinct vectors of a set, called points, and the memory that the sets of a partition keep them in. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "storage/vectors/compact_arrays.h"
#include "storage/vectors/vector_pool.h"

namespace stator::storage {

// What the sets of a partition share.
class VectorSpace {
 public:
  VectorSpace(const model::VectorSpec& vector_spec, size_t points_for_graph);

  const model::VectorSpec spec;
  const size_t graph_min;  // a set with fewer points gets no graph
  const VectorCodec codec;
  const VectorCodec metric;  // tells how alike two points are, which their dot product does not

  VectorPool& pool(VectorPrecision precision) { return pools_[static_cast<size_t>(precision)]; }
  const VectorPool& pool(VectorPrecision precision) const { return pools_[static_cast<size_t>(precision)]; }
  void replace(VectorCode& pooled, const VectorCode& code);
  // Lowers the precision of one code, of floats first. REQUIRES: coarsening_bytes() > 0.
  void coarsen();

  uint64_t bytes() const;
  // What coarsening all codes would free.
  uint64_t coarsening_bytes() const;
  // What bytes() would be with all nibbles turned into bytes, and with so many more codes.
  uint64_t refined_bytes(uint64_t more_codes) const;
  size_t coarse_codes() const { return pool(VectorPrecision::kNibbles).size(); }

 private:
  std::array<VectorPool, 4> pools_;
};

// A point has a number, which is used again after the point is gone. A hash of 64 bits stands for its vector.
class VectorPoints {
 public:
  // REQUIRES: `space` outlives this, and is not used after points were destroyed that it still holds.
  explicit VectorPoints(VectorSpace& space) : space_(space) {}
  VectorPoints(const VectorPoints&) = delete;
  VectorPoints& operator=(const VectorPoints&) = delete;

  // Returns kNoNumber if there is none.
  uint32_t find(uint64_t hash) const;
  uint32_t add(uint64_t hash, const VectorCode& code);
  void replace_code(uint32_t point, const VectorCode& code) { space_.replace(*codes_[point], code); }

  // These two change nothing that searches read. A point stays until free_unused() finds it without references.
  void retain(uint32_t point) { ++points_[point].references; }
  void release(uint32_t point);
  void free_unused();

  const VectorSpace& space() const { return space_; }
  const VectorCode& code(uint32_t point) const { return *codes_[point]; }
  uint64_t hash(uint32_t point) const { return points_[point].hash; }
  // All numbers are below this.
  uint32_t end() const { return static_cast<uint32_t>(points_.size()); }
  // Without the codes.
  uint64_t bytes() const { return array_bytes(points_, codes_) + index_.bytes(); }

 private:
  struct Point {
    uint64_t hash = 0;
    uint32_t next_in_bucket = kNoNumber;  // or the next free number
    uint32_t references = 0;
  };

  VectorSpace& space_;
  std::vector<Point> points_;
  CodeTable codes_;
  ArrayIndex<Point> index_{points_};
  uint32_t first_free_ = kNoNumber;
  std::vector<uint32_t> unused_;
};

}  // namespace stator::storage
