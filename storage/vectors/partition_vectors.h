// The vectors of one partition of a vector index: a VectorSet for each HASH value, and their totals. It reads no file, and has
// the same rules for threads as a set.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "storage/vectors/vector_set.h"

namespace stator::storage {

class PartitionVectors {
 public:
  PartitionVectors(const model::GlobalIndex& index, size_t graph_min, model::KeyRange range);

  // Returns nothing for a tombstone.
  model::Result<std::optional<VectorRow>, model::RecordError> decode(std::string_view key, std::string_view record) const;
  // Without a row, the entry is erased.
  void set(const std::string& key, const std::optional<VectorRow>& row);
  // After a split.
  void shrink_to(const model::KeyRange& range);

  // As in VectorSet; the sets take turns. REQUIRES: backlog() > 0 before the first.
  void prepare_graph();
  void change_graph();
  void drop_sparse_graphs();
  SavedGraphs save_graphs() const;
  // Leaves out those with which bytes() would exceed `bytes_max`.
  void restore_graphs(const SavedGraphs& saved, uint64_t bytes_max);

  VectorCandidates search(const VectorSearch& search) const;

  const model::KeyRange& range() const { return range_; }
  uint64_t size() const { return size_; }
  uint64_t backlog() const { return backlog_; }
  uint64_t bytes() const { return bytes_ + space_.pool.bytes(); }

 private:
  std::string prefix_of(std::string_view key) const;
  // Every change of a set goes through this, which keeps the totals.
  template <class Change>
  void change(const std::string& prefix, VectorSet& set, Change change);
  void erase_if_empty(const std::string& prefix);

  VectorSpace space_;
  const bool has_hash_;
  std::vector<std::string> attributes_;  // the vector and the filters, sorted
  model::KeyRange range_;
  std::map<std::string, VectorSet> sets_;  // by the prefix of their keys
  std::set<std::string> with_backlog_;
  std::string current_;  // the set whose graph was prepared last
  uint64_t size_ = 0;
  uint64_t backlog_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace stator::storage
