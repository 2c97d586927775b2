// From rows to sets.
#include "storage/vectors/partition_vectors.h"

#include <algorithm>
#include <utility>

#include "model/vector_index.h"

namespace stator::storage {

PartitionVectors::PartitionVectors(const model::GlobalIndex& index, size_t graph_min, model::KeyRange range)
    : space_{*index.vector, graph_min},
      has_hash_(!index.partition_key.empty()),
      attributes_{space_.spec.attribute},
      range_(std::move(range)) {
  for (const model::KeyAttribute& filter : space_.spec.filters) attributes_.push_back(filter.name);
  std::ranges::sort(attributes_);
}

model::Result<std::optional<VectorRow>, model::RecordError> PartitionVectors::decode(std::string_view key,
                                                                                     std::string_view record) const {
  const auto checked = model::check_item_record(key, record);
  if (!checked) return model::Failure(checked.error());
  if (!checked->item) return std::optional<VectorRow>();
  model::Item entry;
  checked->item->decode_attributes(attributes_, entry);
  VectorRow row{{checked->header.version_index, checked->header.version_ordinal}, {}, space_.filter_hashes(entry)};
  if (!model::unpack_vector(space_.spec, entry, row.vector)) return model::Failure(model::RecordError::kMalformed);
  space_.distance.normalize(row.vector);
  return std::optional(std::move(row));
}

std::string PartitionVectors::prefix_of(std::string_view key) const {
  if (!has_hash_ || key.size() < model::kHashSize) return {};
  std::string_view rest = key.substr(model::kHashSize);
  std::string value;
  return std::string(model::take_key_part(rest, value) ? key.substr(0, key.size() - rest.size()) : key);
}

template <class Change>
void PartitionVectors::change(const std::string& prefix, VectorSet& set, Change change) {
  constexpr size_t kMapNodeBytes = 96;
  const auto bytes = [&] { return set.empty() ? 0 : set.bytes() + prefix.size() + kMapNodeBytes; };
  size_ -= set.size();
  backlog_ -= set.backlog();
  bytes_ -= bytes();
  change(set);
  size_ += set.size();
  backlog_ += set.backlog();
  bytes_ += bytes();
  if (set.backlog() != 0) {
    with_backlog_.insert(prefix);
  } else {
    with_backlog_.erase(prefix);
  }
}

void PartitionVectors::erase_if_empty(const std::string& prefix) {
  if (sets_.at(prefix).empty()) sets_.erase(prefix);
}

void PartitionVectors::set(const std::string& key, const std::optional<VectorRow>& row) {
  if (!range_.contains(key)) return;
  const std::string prefix = prefix_of(key);
  change(prefix, sets_.try_emplace(prefix, space_).first->second,
         [&](VectorSet& set) { row ? set.put(key, *row) : set.erase(key); });
  erase_if_empty(prefix);
}

void PartitionVectors::shrink_to(const model::KeyRange& range) {
  range_ = range;
  for (auto& [prefix, vectors] : sets_) change(prefix, vectors, [&](VectorSet& set) { set.erase_outside(range); });
  std::erase_if(sets_, [](const auto& set) { return set.second.empty(); });
}

void PartitionVectors::prepare_graph() {
  const auto next = with_backlog_.upper_bound(current_);
  current_ = next != with_backlog_.end() ? *next : *with_backlog_.begin();
  change(current_, sets_.at(current_), [](VectorSet& set) { set.prepare_graph(); });
}

void PartitionVectors::change_graph() {
  change(current_, sets_.at(current_), [](VectorSet& set) { set.change_graph(); });
  erase_if_empty(current_);
}

void PartitionVectors::drop_sparse_graphs() {
  for (const std::string& prefix : std::set(with_backlog_)) {
    change(prefix, sets_.at(prefix), [](VectorSet& set) { set.drop_sparse_graph(); });
    erase_if_empty(prefix);
  }
}

SavedGraphs PartitionVectors::save_graphs() const {
  SavedGraphs saved;
  for (const auto& [prefix, set] : sets_) {
    if (auto graph = set.save_graph()) saved.emplace(prefix, std::move(*graph));
  }
  return saved;
}

void PartitionVectors::restore_graphs(const SavedGraphs& saved, uint64_t bytes_max) {
  for (const auto& graph : saved) {
    if (bytes() + VectorGraph::restored_bytes_max(graph.second) > bytes_max) continue;
    if (const auto found = sets_.find(graph.first); found != sets_.end())
      change(found->first, found->second, [&](VectorSet& set) { set.restore_graph(graph.second); });
  }
}

VectorCandidates PartitionVectors::search(const VectorSearch& search) const {
  if (model::intersect(range_, search.range) != search.range) return {};  // the search began before a split
  const auto found = sets_.find(prefix_of(search.range.from));
  return found != sets_.end() ? found->second.search(search) : VectorCandidates{.method = VectorSearchMethod::kExact};
}

}  // namespace stator::storage
