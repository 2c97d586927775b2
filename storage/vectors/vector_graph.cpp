// The only user of hnswlib. The data of its nodes are pointers, so two graphs share the vectors while one replaces the other.
#include "storage/vectors/vector_graph.h"

// This leaves out hnswlib's own distances, and prefetches that read past the end of a list.
#define NO_MANUAL_VECTORIZATION
#include <hnswlib/hnswlib.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <queue>
#include <random>
#include <utility>

#include "model/assert.h"

namespace stator::storage {
namespace {

constexpr size_t kConstructionBreadth = 100;
constexpr size_t kGraphCapacityMin = 1024;
// The processor's own prefetcher takes over from there.
constexpr size_t kPrefetchedBytes = 512;
constexpr size_t kCacheLineBytes = 64;

constexpr size_t kCalibrationNeighbors = 10;
constexpr double kMissedShareMax = 0.01;
constexpr double kCalibrationWeight = 1.0 / 64;  // of one measurement in the average

// hnswlib does not align a node's data.
PooledVector* vector_in_node(const void* data) {
  PooledVector* vector = nullptr;
  std::memcpy(&vector, data, sizeof(void*));
  return vector;
}

}  // namespace

struct VectorGraph::Library final : hnswlib::SpaceInterface<double> {
  Library(const VectorDistance& vector_distance, size_t capacity)
      : distance(vector_distance), graph(this, capacity, kGraphLinks, kConstructionBreadth, /*random_seed=*/capacity) {}

  size_t get_data_size() override { return sizeof(void*); }
  void* get_dist_func_param() override { return &distance; }
  hnswlib::DISTFUNC<double> get_dist_func() override {
    return [](const void* a, const void* b, const void* function) {
      return (*static_cast<const VectorDistance*>(function))(vector_in_node(a)->components, vector_in_node(b)->components);
    };
  }

  std::span<const uint32_t> links(uint32_t node, int layer) const {
    auto* list = graph.get_linklist_at_level(node, layer);
    return {list + 1, graph.getListCount(list)};
  }

  VectorDistance distance;
  hnswlib::HierarchicalNSW<double> graph;
};

VectorGraph::VectorGraph(const VectorDistance& distance) : library_(std::make_unique<Library>(distance, kGraphCapacityMin)) {}

// hnswlib loads only from a file that it opens itself, which would bypass encryption. So its public members are filled in here.
VectorGraph::VectorGraph(const VectorDistance& distance, const SavedGraph& saved, std::span<PooledVector* const> vectors)
    : library_(std::make_unique<Library>(distance, vectors.size() + kGraphCapacityMin)),
      breadth_(std::max(saved.breadth, kBreadths.front())),
      calibrated_size_(vectors.size()) {
  auto& graph = library_->graph;
  for (uint32_t node = 0; node < vectors.size(); ++node) {
    const int top = static_cast<int>(saved.nodes[node].layers) - 1;
    std::memset(graph.get_linklist0(node), 0, graph.size_data_per_element_);
    std::memcpy(graph.getDataByInternalId(node), &vectors[node], sizeof(void*));
    graph.setExternalLabel(node, node);
    graph.element_levels_[node] = top;
    if (top > 0) {
      graph.linkLists_[node] = static_cast<char*>(std::calloc(top, graph.size_links_per_element_));
      STATOR_ASSERT(graph.linkLists_[node] != nullptr, "there is memory for a node's links");
    }
    for (int layer = 0; layer <= top; ++layer) {
      const auto neighbors = saved.neighbors(node, layer);
      auto* list = graph.get_linklist_at_level(node, layer);
      graph.setListCount(list, static_cast<uint16_t>(neighbors.size()));
      std::ranges::copy(neighbors, list + 1);
    }
  }
  graph.cur_element_count = vectors.size();
  graph.enterpoint_node_ = saved.entry_node;
  graph.maxlevel_ = graph.element_levels_[saved.entry_node];
  for (size_t i = 0; kBreadths[i] < saved.breadth; ++i) missed_[i] = 2 * kMissedShareMax;
}

VectorGraph::~VectorGraph() = default;

SavedGraph VectorGraph::save() const {
  const auto& graph = library_->graph;
  SavedGraph saved{graph.enterpoint_node_, breadth_, {}, {}};
  saved.nodes.reserve(size());
  for (uint32_t node = 0; node < size(); ++node) {
    const int top = graph.element_levels_[node];
    saved.nodes.push_back({0, static_cast<uint32_t>(top + 1), saved.links.size()});
    for (int layer = 0; layer <= top; ++layer) {
      const auto links = library_->links(node, layer);
      saved.links.push_back(static_cast<uint32_t>(links.size()));
      saved.links.insert(saved.links.end(), links.begin(), links.end());
    }
  }
  return saved;
}

void VectorGraph::add(PooledVector& vector) {
  auto& graph = library_->graph;
  if (size() == graph.max_elements_) graph.resizeIndex(size() + size() / 4);
  const PooledVector* data = &vector;
  graph.addPoint(&data, size());
  graph.label_lookup_.clear();  // it serves only updates and deletions
}

// The interval grows with the cost of the exact search, which thus takes about a tenth of a build.
void VectorGraph::calibrate() {
  if (size() < calibrated_size_ + std::max(kCalibrationNeighbors, size() / 128)) return;
  calibrated_size_ = size();
  // The newest vectors would be a poor sample, because they are often of one topic.
  const PooledVector& sample = vector(std::mt19937_64(size())() % size());
  std::priority_queue<double> nearest;
  for (size_t node = 0; node < size(); ++node) {
    if (&vector(node) != &sample) nearest.push(library_->distance(sample.components, vector(node).components));
    if (nearest.size() > kCalibrationNeighbors) nearest.pop();
  }
  size_t found = 0;
  for (size_t i = 0; i < kBreadths.size(); ++i) {
    if (!is_cheaper(kBreadths[i], static_cast<double>(size()))) found = kCalibrationNeighbors;
    if (found < kCalibrationNeighbors) {
      const auto is_true_neighbor = [&](const Neighbor& neighbor) { return neighbor.distance <= nearest.top(); };
      found =
          std::min<size_t>(std::ranges::count_if(search(sample, kBreadths[i], &sample), is_true_neighbor), kCalibrationNeighbors);
    }
    // One outlier may count no more than the limit, or it alone would make all searches exact.
    const double missed = std::min(1 - static_cast<double>(found) / kCalibrationNeighbors, 0.5);
    missed_[i] += (missed - missed_[i]) * kCalibrationWeight;
  }
  breadth_ = kBreadths[std::ranges::find_if(missed_, [](double missed) { return missed <= kMissedShareMax; }) - missed_.begin()];
}

size_t VectorGraph::size() const { return library_->graph.cur_element_count; }

PooledVector& VectorGraph::vector(size_t node) const {
  return *vector_in_node(library_->graph.getDataByInternalId(static_cast<uint32_t>(node)));
}

uint64_t VectorGraph::bytes() const {
  constexpr size_t kLockBytes = 40;
  constexpr size_t kUpdateLocks = 65536;  // hnswlib's constant for this has a different name in each version
  constexpr size_t kOtherNodeBytes = 32;  // its level, its upper layers on average, and its marks in running searches
  const auto& graph = library_->graph;
  return graph.max_elements_ * (graph.size_data_per_element_ + kLockBytes + kOtherNodeBytes) + kUpdateLocks * kLockBytes;
}

double VectorGraph::breadth_for(size_t count) const {
  const double neighbors = static_cast<double>(std::max(count, kCalibrationNeighbors));
  return breadth_ * std::sqrt(neighbors / kCalibrationNeighbors) + neighbors - kCalibrationNeighbors;
}

// This is the search of the HNSW paper. hnswlib's own cannot prefetch behind our pointers, and takes a third longer.
std::vector<VectorGraph::Neighbor> VectorGraph::search(const PooledVector& query, size_t breadth,
                                                       const PooledVector* left_out) const {
  using Ranked = std::pair<double, uint32_t>;
  const auto& graph = library_->graph;
  const auto rank = [&](uint32_t node) {
    const PooledVector& other = vector(node);
    return Ranked(&other == left_out ? HUGE_VAL : library_->distance(query.components, other.components), node);
  };

  Ranked start = rank(graph.enterpoint_node_);
  for (int layer = graph.maxlevel_; layer > 0;) {
    const uint32_t from = start.second;
    for (const uint32_t node : library_->links(from, layer)) start = std::min(start, rank(node));
    if (start.second == from) --layer;
  }

  hnswlib::VisitedList* visited = graph.visited_list_pool_->getFreeVisitedList();
  std::priority_queue<Ranked> found;
  std::priority_queue<Ranked, std::vector<Ranked>, std::greater<>> open;
  std::vector<uint32_t> unvisited;
  const auto reach = [&](uint32_t node) {
    if (std::exchange(visited->mass[node], visited->curV) != visited->curV) unvisited.push_back(node);
  };
  reach(start.second);
  // The descent may have ended in a dense cluster that few links leave. So the search also starts at nodes of all ages.
  for (size_t i = 0; i < breadth; ++i) reach(static_cast<uint32_t>(i * size() / breadth));
  while (true) {
    for (const uint32_t node : unvisited) {
      const auto address = reinterpret_cast<uintptr_t>(vector(node).components);
      for (size_t at = 0; at < kPrefetchedBytes; at += kCacheLineBytes)
        __builtin_prefetch(reinterpret_cast<void*>(address + at), 0, 2);
    }
    for (const uint32_t node : unvisited) {
      const Ranked ranked = rank(node);
      if (found.size() == breadth && found.top() < ranked) continue;
      open.push(ranked);
      found.push(ranked);
      if (found.size() > breadth) found.pop();
    }
    if (open.empty() || found.top() < open.top()) break;
    unvisited.clear();
    std::ranges::for_each(library_->links(open.top().second, 0), reach);
    open.pop();
  }
  graph.visited_list_pool_->releaseVisitedList(visited);

  std::vector<Neighbor> neighbors(found.size());
  for (; !found.empty(); found.pop()) neighbors[found.size() - 1] = {found.top().first, &vector(found.top().second)};
  return neighbors;
}

}  // namespace stator::storage
