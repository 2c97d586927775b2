// How a set's entries, points and graph change. vector_set_search.cpp reads them.
#include "storage/vectors/vector_set.h"

#include <xxhash.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "model/assert.h"

namespace stator::storage {

std::vector<uint64_t> VectorSpace::filter_hashes(const model::Item& attributes) const {
  std::vector<uint64_t> hashes;
  for (const model::KeyAttribute& filter : spec.filters) {
    const model::AttributeValue* value = attributes.find(filter.name);
    const std::string bytes = value != nullptr && value->is(filter.type) ? model::key_attribute_bytes(*value) : std::string();
    hashes.push_back(
        value == nullptr ? 0 : XXH3_64bits_withSeed(bytes.data(), bytes.size(), static_cast<uint64_t>(value->type())) | 1U);
  }
  return hashes;
}

// An unchanged vector finds its point again, so a write of other attributes leaves the graph as it is.
void VectorSet::put(const std::string& key, const VectorRow& row) {
  erase(key);
  Point& point = point_for(row.vector);
  if (point.linked && point.entries == nullptr) --dead_points_;
  auto& [stored_key, entry] = *by_key_.try_emplace(key).first;
  entry = {&stored_key, row.version, &point, nullptr, point.entries, entries_.size()};
  if (entry.next != nullptr) entry.next->previous = &entry;
  point.entries = &entry;
  entries_.push_back(&entry);
  filter_hashes_.insert(filter_hashes_.end(), row.filter_hashes.begin(), row.filter_hashes.end());
  key_bytes_ += key.size();
}

void VectorSet::erase(const std::string& key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return;
  const Entry entry = found->second;
  Point& point = *entry.point;
  (entry.previous != nullptr ? entry.previous->next : point.entries) = entry.next;
  if (entry.next != nullptr) entry.next->previous = entry.previous;

  const size_t filters = space_.spec.filters.size();
  entries_.back()->position = entry.position;
  entries_[entry.position] = entries_.back();
  entries_.pop_back();
  for (size_t i = 0; i < filters; ++i)
    filter_hashes_[entry.position * filters + i] = filter_hashes_[entries_.size() * filters + i];
  filter_hashes_.resize(entries_.size() * filters);
  key_bytes_ -= key.size();
  by_key_.erase(found);

  if (point.entries != nullptr) return;
  if (point.linked) {
    ++dead_points_;
  } else {
    take_unlinked(point);
    remove_point(point);
  }
}

void VectorSet::erase_outside(const model::KeyRange& range) {
  for (size_t i = entries_.size(); i-- > 0;) {
    if (!range.contains(*entries_[i]->key)) erase(*entries_[i]->key);
  }
}

VectorSet::Point& VectorSet::point_for(std::span<const float> vector) {
  const uint64_t hash = XXH3_64bits(vector.data(), vector.size_bytes());
  for (auto [same, end] = points_.equal_range(hash); same != end; ++same) {
    if (std::memcmp(same->second.components, vector.data(), vector.size_bytes()) == 0) return same->second;
  }
  Point& point = add_point(hash, vector.data());
  add_unlinked(point);
  return point;
}

VectorSet::Point& VectorSet::add_point(uint64_t hash, const float* components) {
  Point& point = points_.emplace(hash, Point())->second;
  point.hash = hash;
  space_.pool.add(point, components);
  return point;
}

void VectorSet::remove_point(Point& point) {
  space_.pool.remove(point);
  const auto [first, end] = points_.equal_range(point.hash);
  points_.erase(std::find_if(first, end, [&](const auto& same) { return &same.second == &point; }));
}

void VectorSet::add_unlinked(Point& point) {
  point.linked = false;
  point.position = static_cast<uint32_t>(unlinked_.size());
  unlinked_.push_back(&point);
}

void VectorSet::take_unlinked(Point& point) {
  STATOR_ASSERT(!point.linked, "a point is linked once");
  point.linked = true;
  unlinked_.back()->position = point.position;
  unlinked_[point.position] = unlinked_.back();
  unlinked_.pop_back();
}

size_t VectorSet::backlog() const {
  if (!graph_ && live_points() < space_.graph_min) return 0;
  return unlinked_.size() + (needs_new_graph() ? graph_->size() - copied_nodes_ : 0);
}

// Searches and steps take turns, and a search reads every unlinked point. So both get about the same share of the time.
size_t VectorSet::links_per_step() const { return 2 + unlinked_.size() / 2000; }

void VectorSet::prepare_graph() {
  if (graph_ && !unlinked_.empty()) graph_->calibrate();
  if (!needs_new_graph()) return;
  if (live_points() < space_.graph_min) {
    next_graph_.reset();
    copied_nodes_ = graph_->size();
    return;
  }
  if (!next_graph_) next_graph_ = std::make_unique<VectorGraph>(space_.distance);
  // The new graph grows faster than the old one, so it catches up under any load.
  for (size_t left = 4 * links_per_step(); left != 0 && copied_nodes_ < graph_->size();) {
    Point& point = node(copied_nodes_++);
    if (point.entries == nullptr) continue;
    next_graph_->calibrate();
    next_graph_->add(point);
    --left;
  }
}

void VectorSet::change_graph() {
  if (graph_ && copied_nodes_ == graph_->size()) return replace_graph();
  for (size_t left = std::min(links_per_step(), unlinked_.size()); left != 0; --left) {
    if (!graph_) graph_ = std::make_unique<VectorGraph>(space_.distance);
    Point& point = *unlinked_.back();
    take_unlinked(point);
    graph_->add(point);
  }
}

void VectorSet::drop_sparse_graph() {
  if (needs_new_graph()) replace_graph();  // by as much of the next one as there is
}

void VectorSet::replace_graph() {
  size_t kept = 0;
  for (size_t number = 0; number < graph_->size(); ++number) {
    Point& point = node(number);
    if (next_graph_ && kept < next_graph_->size() && &next_graph_->vector(kept) == &point) {
      ++kept;
    } else if (point.entries != nullptr) {
      add_unlinked(point);
    } else {
      --dead_points_;
      remove_point(point);
    }
  }
  graph_ = std::move(next_graph_);
  if (kept == 0) graph_.reset();
  copied_nodes_ = 0;
}

std::optional<SavedGraph> VectorSet::save_graph() const {
  if (!graph_) return std::nullopt;
  SavedGraph saved = graph_->save();
  for (size_t i = 0; i < saved.nodes.size(); ++i) saved.nodes[i].vector_hash = node(i).hash;
  return saved;
}

void VectorSet::restore_graph(const SavedGraph& saved) {
  STATOR_ASSERT(!graph_, "a graph is restored into a set that has none");
  const auto is_gone = [this](const SavedGraph::Node& node) { return !points_.contains(node.vector_hash); };
  if (live_points() < space_.graph_min || is_too_sparse(std::ranges::count_if(saved.nodes, is_gone), saved.nodes.size())) return;

  std::vector<PooledVector*> vectors(saved.nodes.size());
  const PooledVector* substitute = nullptr;
  for (size_t i = 0; i < vectors.size(); ++i) {
    const auto found = points_.find(saved.nodes[i].vector_hash);
    if (found == points_.end() || found->second.linked) continue;
    take_unlinked(found->second);
    substitute = vectors[i] = &found->second;
  }
  // A node whose vector is gone becomes a dead point at the place of one of its neighbours, so that all paths remain. Its number
  // serves as its hash, so no entry will share it.
  for (size_t i = 0; i < vectors.size(); ++i) {
    if (vectors[i] != nullptr) continue;
    const auto neighbors = saved.neighbors(i, 0);
    const auto known =
        std::find_if(neighbors.rbegin(), neighbors.rend(), [&](uint32_t other) { return vectors[other] != nullptr; });
    Point& dead = add_point(i, (known != neighbors.rend() ? vectors[*known] : substitute)->components);
    dead.linked = true;
    ++dead_points_;
    vectors[i] = &dead;
  }
  graph_ = std::make_unique<VectorGraph>(space_.distance, saved, vectors);
}

uint64_t VectorSet::bytes() const {
  constexpr size_t kNodeOverhead = 32;  // of an element of a hash table, with the allocator's rounding
  const size_t words =
      by_key_.bucket_count() + points_.bucket_count() + entries_.capacity() + unlinked_.capacity() + filter_hashes_.capacity();
  return sizeof(*this) + words * sizeof(uint64_t) + key_bytes_ +
         entries_.size() * (sizeof(std::string) + sizeof(Entry) + kNodeOverhead) +
         points_.size() * (sizeof(Point) + kNodeOverhead) + (graph_ ? graph_->bytes() : 0) +
         (next_graph_ ? next_graph_->bytes() : 0);
}

}  // namespace stator::storage
