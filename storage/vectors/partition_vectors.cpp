// From rows to sets.
#include "storage/vectors/partition_vectors.h"

#include <algorithm>
#include <utility>

#include "model/vector_index.h"

namespace stator::storage {
namespace {

// About what an entry takes beside its code and its node.
constexpr uint64_t kVectorEntryBytes = 160;

void list_prefix_if(bool condition, const std::string& prefix, std::set<std::string>& list) {
  if (condition) {
    list.insert(prefix);
  } else {
    list.erase(prefix);
  }
}

}  // namespace

PartitionVectors::PartitionVectors(const model::GlobalIndex& index, size_t graph_min, model::KeyRange range)
    : space_{*index.vector, graph_min},
      has_hash_(!index.partition_key.empty()),
      attributes_{space_.spec.attribute},
      range_(std::move(range)) {
  for (const model::KeyAttribute& filter : space_.spec.filters) attributes_.push_back(filter.name);
  std::ranges::sort(attributes_);
}

model::Result<std::optional<VectorRow>, model::RecordError> PartitionVectors::decode(std::string_view key,
                                                                                     std::string_view record,
                                                                                     VectorPrecision precision) const {
  const auto checked = model::check_item_record(key, record);
  if (!checked) return model::Failure(checked.error());
  if (!checked->item) return std::optional<VectorRow>();
  model::Item entry;
  checked->item->decode_attributes(attributes_, entry);
  std::vector<float> vector;
  if (!model::unpack_vector(space_.spec, entry, vector)) return model::Failure(model::RecordError::kMalformed);
  VectorRow row = VectorRow::of(space_, std::move(vector), entry, precision);
  row.version = {checked->header.version_index, checked->header.version_ordinal};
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
  graph_growth_bytes_ -= set.growth_bytes(SIZE_MAX);
  change(set);
  size_ += set.size();
  backlog_ += set.backlog();
  bytes_ += bytes();
  graph_growth_bytes_ += set.growth_bytes(SIZE_MAX);
  list_prefix_if(set.backlog() != 0, prefix, with_backlog_);
  list_prefix_if(set.needs_new_graph(), prefix, with_old_graph_);
}

void PartitionVectors::set(const std::string& key, const std::optional<VectorRow>& row) {
  if (!covers(key)) return;
  const auto found = sets_.try_emplace(prefix_of(key), space_).first;
  change(found->first, found->second, [&](VectorSet& set) { row ? set.put(key, *row) : set.erase(key); });
  if (found->second.empty()) sets_.erase(found);
}

void PartitionVectors::shrink_to(const model::KeyRange& range) {
  range_ = range;
  erase_outside(range);
}

void PartitionVectors::erase_outside(const model::KeyRange& range) {
  for (auto& [prefix, vectors] : sets_) change(prefix, vectors, [&](VectorSet& set) { set.erase_outside(range); });
  std::erase_if(sets_, [](const auto& set) { return set.second.empty(); });
}

std::optional<model::KeyRange> PartitionVectors::uncached() const {
  return uncached_from_ ? model::intersect({*uncached_from_, {}}, range_) : std::nullopt;
}

uint64_t PartitionVectors::choose_graph(uint64_t spare_bytes) {
  uint64_t least = UINT64_MAX;
  auto next = with_backlog_.upper_bound(current_);
  for (size_t i = 0; i < with_backlog_.size() && least > spare_bytes; ++i, ++next) {
    if (next == with_backlog_.end()) next = with_backlog_.begin();
    const uint64_t growth = sets_.at(*next).growth_bytes(VectorGraph::kBatchMax);
    if (growth < least) current_ = *next;
    least = std::min(least, growth);
  }
  return least;
}

void PartitionVectors::prepare_graph(BuildThreads& threads) {
  change(current_, sets_.at(current_), [&](VectorSet& set) { set.prepare_graph(threads); });
}

void PartitionVectors::change_graph(BuildThreads& threads) {
  change(current_, sets_.at(current_), [&](VectorSet& set) { set.change_graph(threads); });
}

void PartitionVectors::renew_graphs(uint64_t spare_bytes) {
  for (const std::string& prefix : std::set(with_old_graph_)) {
    const uint64_t unclaimed = spare_bytes - std::min(spare_bytes, graph_growth_bytes_);
    change(prefix, sets_.at(prefix), [&](VectorSet& set) { set.renew_graph(unclaimed); });
  }
}

bool PartitionVectors::cancel_renewals() {
  const uint64_t before = backlog_;
  for (const std::string& prefix : std::set(with_backlog_)) {
    if (sets_.at(prefix).is_renewing()) change(prefix, sets_.at(prefix), [](VectorSet& set) { set.drop_graph(); });
  }
  return backlog_ != before;
}

std::optional<SavedGraphs> PartitionVectors::save_graphs() const {
  SavedGraphs saved;
  for (const auto& [prefix, set] : sets_) {
    if (!set.has_links()) continue;
    auto graph = set.save_graph();
    if (!graph) return std::nullopt;
    saved.emplace(prefix, std::move(*graph));
  }
  return saved;
}

void PartitionVectors::restore_graphs(const SavedGraphs& saved, uint64_t bytes_max) {
  for (const auto& graph : saved) {
    const auto found = sets_.find(graph.first);
    if (found == sets_.end()) continue;
    if (bytes() - found->second.graph_bytes() + VectorGraph::bytes_for(graph.second.nodes.size()) > bytes_max) continue;
    change(found->first, found->second, [&](VectorSet& set) { set.restore_graph(graph.second); });
  }
}

// Comparing a code takes a hundredth of the time of reading a row, so entries are worth more than graphs.
void PartitionVectors::shed_to(uint64_t bytes_max) {
  cancel_renewals();
  for (auto& [prefix, vectors] : sets_) {
    if (bytes() > bytes_max && vectors.has_links()) change(prefix, vectors, [](VectorSet& set) { set.drop_graph(); });
  }
  while (bytes() > bytes_max) {
    std::vector<std::string_view> keys;
    for (const auto& [prefix, set] : sets_) {
      for (const VectorSet::Entry& entry : set.entries()) keys.push_back(entry.key);
    }
    // A little more goes than has to, since finding the last keys reads all.
    const double share = 0.98 * static_cast<double>(bytes_max) / static_cast<double>(bytes());
    const auto end = keys.begin() + static_cast<ptrdiff_t>(share * static_cast<double>(keys.size()));
    std::ranges::nth_element(keys, end);
    uncached_from_ = std::string(*end);
    erase_outside({{}, *uncached_from_});
  }
}

uint64_t PartitionVectors::row_growth_bytes() const {
  return kVectorEntryBytes + space_.pool(space_.codec.usual_precision()).growth_bytes();
}

uint64_t PartitionVectors::wanted_bytes(uint64_t rows) const {
  // Loading goes on only while there is room for one more row.
  const uint64_t missing = uncached() ? rows - std::min(rows, size_) + 1 : 0;
  return bytes() - space_.bytes() + space_.refined_bytes(missing) + graph_growth_bytes_ + missing * kVectorEntryBytes;
}

SetCandidates PartitionVectors::search(const VectorSearch& search) const {
  if (model::intersect(range_, search.range) != search.range) return {};  // the search began before a split
  const auto set = sets_.find(prefix_of(search.range.from));
  SetCandidates found = set != sets_.end() ? set->second.search(search) : SetCandidates{{.method = VectorSearchMethod::kExact}};
  if (uncached_from_ && found.method != VectorSearchMethod::kDisk)
    found.uncached = model::intersect({*uncached_from_, {}}, search.range);
  if (found.uncached) found.method = VectorSearchMethod::kDisk;
  return found;
}

}  // namespace stator::storage
