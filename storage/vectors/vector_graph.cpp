// The only user of hnswlib. The data of its nodes are pointers, so two graphs share the vectors while one replaces the other.
#include "storage/vectors/vector_graph.h"

// This leaves out hnswlib's own distances, and prefetches that read past the end of a list.
#define NO_MANUAL_VECTORIZATION
#include <hnswlib/hnswlib.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <queue>

#include "model/assert.h"

namespace stator::storage {
namespace {

constexpr size_t kConstructionBreadth = 100;
constexpr size_t kGraphCapacityMin = 1024;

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
      auto* list = graph.get_linklist_at_level(node, layer);
      const uint32_t count = graph.getListCount(list);
      saved.links.push_back(count);
      saved.links.insert(saved.links.end(), list + 1, list + 1 + count);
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
void VectorGraph::calibrate(const PooledVector& next) {
  if (size() < calibrated_size_ + std::max(kCalibrationNeighbors, size() / 128)) return;
  calibrated_size_ = size();
  std::priority_queue<double> nearest;
  for (size_t node = 0; node < size(); ++node) {
    nearest.push(library_->distance(next.components, vector(node).components));
    if (nearest.size() > kCalibrationNeighbors) nearest.pop();
  }
  size_t found = 0;
  for (size_t i = 0; i < kBreadths.size(); ++i) {
    if (!is_cheaper(kBreadths[i], static_cast<double>(size()))) found = kCalibrationNeighbors;
    if (found < kCalibrationNeighbors) {
      const auto is_true_neighbor = [&](const Neighbor& neighbor) { return neighbor.distance <= nearest.top(); };
      found = std::min<size_t>(std::ranges::count_if(search(next, kBreadths[i]), is_true_neighbor), kCalibrationNeighbors);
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
  constexpr size_t kOtherNodeBytes = 32;  // its level, its upper layers on average, and its marks in running searches
  const auto& graph = library_->graph;
  return graph.max_elements_ * (graph.size_data_per_element_ + kLockBytes + kOtherNodeBytes) +
         graph.max_update_element_locks * kLockBytes;
}

double VectorGraph::breadth_for(size_t count) const {
  const double neighbors = static_cast<double>(std::max(count, kCalibrationNeighbors));
  return breadth_ * std::sqrt(neighbors / kCalibrationNeighbors) + neighbors - kCalibrationNeighbors;
}

std::vector<VectorGraph::Neighbor> VectorGraph::search(const PooledVector& query, size_t breadth) const {
  const PooledVector* data = &query;
  auto found = library_->graph.searchKnn(&data, breadth);
  std::vector<Neighbor> neighbors(found.size());
  for (; !found.empty(); found.pop()) neighbors[found.size() - 1] = {found.top().first, &vector(found.top().second)};
  return neighbors;
}

}  // namespace stator::storage
