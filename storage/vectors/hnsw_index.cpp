// The only user of hnswlib. The library saves and loads only files that it opens itself, and trusts what it loads. So it gets a
// file in memory, which is translated from and to a SavedGraph. That one is checked, and encrypted on disk.
#include "storage/vectors/hnsw_index.h"

// The library's prefetches read one element past the end of a list, which AddressSanitizer reports.
#if defined(__SANITIZE_ADDRESS__)
#define NO_MANUAL_VECTORIZATION
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define NO_MANUAL_VECTORIZATION
#endif
#endif
#include <hnswlib/hnswlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <fstream>
#include <functional>
#include <numeric>
#include <queue>
#include <stdexcept>
#include <string>

#include "os/release_pages.h"

namespace stator::storage {
namespace {

constexpr size_t kConstructionBreadth = 100;
// Each node divides one vote among its links, and a hub gets at least so many. Its own links do not identify a hub, because the
// library cuts them to half or fewer when it moves the node.
constexpr float kHubVotesMin = 3;
constexpr size_t kStartingHubs = 8;
// The processor's own prefetcher takes over from there.
constexpr size_t kPrefetchedBytes = 512;
constexpr size_t kCacheLineBytes = 64;

// What the library passes to the distance function in place of a node's data.
struct HnswQuery {
  uint32_t point = kNoNumber;
  uint32_t left_out = kNoNumber;
  const QueryCodes* codes = nullptr;
  const VectorCodec* codec = nullptr;
};

uint32_t point_in_node(const void* data) {
  uint32_t point = 0;
  std::memcpy(&point, data, sizeof point);
  return point;
}

double distance_of_nodes(const void* a, const void* b, const void* parameter) {
  const auto& distance = *static_cast<const LinkDistance*>(parameter);
  if (point_in_node(b) == kNoNumber) std::swap(a, b);
  if (point_in_node(a) != kNoNumber) return distance(point_in_node(a), point_in_node(b));
  const VectorCode& code = distance.points().code(point_in_node(b));
  const auto& query = *static_cast<const HnswQuery*>(a);
  return point_in_node(b) == query.left_out ? HUGE_VAL : query.codec->estimate(query.codes->like(code), code);
}

// The library's file has a header, all nodes, and for each node the size of its upper layers and their links.
template <size_t kLinksMax>
struct HnswLinks {
  uint32_t count = 0;
  std::array<uint32_t, kLinksMax> nodes{};

  HnswLinks() = default;
  explicit HnswLinks(std::span<const uint32_t> links) : count(static_cast<uint32_t>(links.size())) {
    std::ranges::copy(links, nodes.begin());
  }
};
using HnswUpperLinks = HnswLinks<kGraphLinks>;

struct HnswNode {
  HnswLinks<2 * kGraphLinks> links;
  uint32_t point = 0;
  uint64_t label = 0;
};

struct HnswHeader {
  uint64_t links_offset = 0;
  uint64_t capacity = 0;
  uint64_t nodes = 0;
  uint64_t node_bytes = sizeof(HnswNode);
  uint64_t label_offset = offsetof(HnswNode, label);
  uint64_t data_offset = offsetof(HnswNode, point);
  uint32_t top_layer = 0;
  uint32_t entry_node = 0;
  uint64_t upper_links_max = kGraphLinks;
  uint64_t lowest_links_max = 2 * kGraphLinks;
  uint64_t new_links = kGraphLinks;
  double layer_factor = 1 / std::log(double{kGraphLinks});
  uint64_t construction_breadth = kConstructionBreadth;
};

class HnswFile {
 public:
  ~HnswFile() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }

  std::string path() const { return "/proc/self/fd/" + std::to_string(descriptor_); }
  template <class Value>
  bool read(Value& value) {
    return stream_.read(reinterpret_cast<char*>(&value), sizeof value).good();
  }
  template <class Value>
  void write(const Value& value) {
    stream_.write(reinterpret_cast<const char*>(&value), sizeof value);
  }
  bool flush() { return stream_.flush().good(); }

 private:
  const int descriptor_ = ::memfd_create("graph", MFD_CLOEXEC);
  std::fstream stream_{path(), std::ios::in | std::ios::out | std::ios::binary};
};

}  // namespace

struct HnswIndex::Library final : hnswlib::SpaceInterface<double> {
  explicit Library(const LinkDistance& of_graph) : distance(of_graph), points(of_graph.points()) {}

  size_t get_data_size() override { return sizeof(uint32_t); }
  hnswlib::DISTFUNC<double> get_dist_func() override { return distance_of_nodes; }
  void* get_dist_func_param() override { return const_cast<LinkDistance*>(&distance); }

  const LinkDistance& distance;
  const VectorPoints& points;
  std::unique_ptr<hnswlib::HierarchicalNSW<double>> graph;
};

HnswIndex::HnswIndex(const LinkDistance& distance) : library_(std::make_unique<Library>(distance)) {}

HnswIndex::~HnswIndex() = default;

void HnswIndex::reserve(size_t nodes) {
  if (nodes <= capacity_) return;
  capacity_ = capacity_for(nodes);
  for (std::vector<uint32_t>* numbers : {&ids_of_nodes_, &points_of_ids_}) {
    numbers->reserve(capacity_);
    numbers->resize(capacity_);
  }
  is_hub_.resize(capacity_);
  if (library_->graph) return library_->graph->resizeIndex(capacity_);
  library_->graph =
      std::make_unique<hnswlib::HierarchicalNSW<double>>(library_.get(), capacity_, kGraphLinks, kConstructionBreadth);
  library_->graph->setEf(1);
}

void HnswIndex::put(uint32_t node, uint32_t point) {
  constexpr int kRandomLayer = -1;
  ids_of_nodes_[node] = library_->graph->addPoint(&point, node, kRandomLayer);
  points_of_ids_[ids_of_nodes_[node]] = point;
}

std::span<const uint32_t> HnswIndex::links_of(uint32_t id) const {
  auto* links = library_->graph->get_linklist0(id);
  return {links + 1, library_->graph->getListCount(links)};
}

// One nearer neighbour is not enough, because the two may be reachable only from each other.
bool HnswIndex::depends_on(uint32_t id, uint32_t hub) const {
  const VectorCodec& codec = library_->points.space().codec;
  const auto code_of = [this](uint32_t of) -> const VectorCode& { return library_->points.code(points_of_ids_[of]); };
  const double distance = codec.estimate(code_of(id), code_of(hub));
  // By dot product, all short vectors link to a few long ones. They are seldom results if those beat them in their own direction.
  const bool is_shorter = code_of(hub).is_clearly_longer_than(code_of(id));
  if (codec.ranks_by_product() && is_shorter && -distance > code_of(id).squares) return false;
  size_t nearer = 0;
  for (const uint32_t other : links_of(id)) {
    if (codec.estimate(code_of(id), code_of(other)) < distance) ++nearer;
    if (nearer > 1) return false;
  }
  return true;
}

HnswIndex::Overflow HnswIndex::find_overflow(size_t nodes) const {
  std::vector<float> votes(nodes);
  for (uint32_t id = 0; id < nodes; ++id) {
    const auto links = links_of(id);
    for (const uint32_t other : links) votes[other] += 1 / static_cast<float>(links.size());
  }
  Overflow overflow;
  for (uint32_t id = 0; id < nodes; ++id) {
    for (const uint32_t hub : links_of(id)) {
      if (votes[hub] >= kHubVotesMin && depends_on(id, hub)) overflow.emplace_back(hub, id);
    }
  }
  std::ranges::sort(overflow);
  return overflow;
}

void HnswIndex::set_overflow(Overflow overflow) {
  overflow_ = std::move(overflow);
  is_hub_.assign(capacity_, false);
  for (const auto& [hub, id] : overflow_) is_hub_[hub] = true;
}

void HnswIndex::extend_overflow(uint32_t node) {
  const uint32_t id = ids_of_nodes_[node];
  for (const uint32_t hub : links_of(id)) {
    const bool refused = links_of(hub).size() == 2 * kGraphLinks && std::ranges::count(links_of(hub), id) == 0;
    if ((!is_hub_[hub] && !refused) || !depends_on(id, hub)) continue;
    overflow_.emplace(std::ranges::lower_bound(overflow_, std::pair(hub, id)), hub, id);
    is_hub_[hub] = true;
  }
}

HnswIndex::Walk::Walk(const HnswIndex& index, const VectorCodec& codec, const QueryCodes& query, uint32_t left_out)
    : index_(index), codec_(codec), query_(query), left_out_(left_out), visited_(index.capacity_), expanded_(index.capacity_) {
  if (!index_.library_->graph) return;
  const HnswQuery data{.left_out = left_out, .codes = &query_, .codec = &codec_};
  const auto start = index_.library_->graph->searchKnn(&data, 1);
  if (!start.empty()) visit({&index_.ids_of_nodes_[start.top().second], 1});
}

// Each loop starts reads from memory that do not depend on each other, so that they overlap.
void HnswIndex::Walk::visit(std::span<const uint32_t> ids) {
  const VectorPoints& points = index_.library_->points;
  std::array<uint32_t, 2 * kGraphLinks> unvisited;
  std::array<const VectorCode*, 2 * kGraphLinks> codes;
  size_t count = 0;
  for (const uint32_t id : ids) {
    unvisited[count] = id;
    count += visited_[id] ? 0 : 1;
    visited_[id] = true;
  }
  for (size_t i = 0; i < count; ++i) codes[i] = &points.code(index_.points_of_ids_[unvisited[i]]);
  const size_t bytes = std::min(codec_.code_bytes(query_.quantized.precision) + kCacheLineBytes / 2, kPrefetchedBytes);
  for (size_t at = 0; at < bytes; at += kCacheLineBytes) {
    for (size_t i = 0; i < count; ++i)
      __builtin_prefetch(reinterpret_cast<void*>(reinterpret_cast<uintptr_t>(codes[i]) + at), 0, 2);
  }
  for (size_t i = 0; i < count; ++i)
    ranked_.emplace_back(codes[i]->number == left_out_ ? HUGE_VAL : codec_.estimate(query_.like(*codes[i]), *codes[i]),
                         unvisited[i]);
}

std::vector<HnswIndex::Neighbor> HnswIndex::Walk::widen(size_t breadth, bool follows_overflow) {
  const auto* graph = index_.library_->graph.get();
  // A walk that starts in a dense topic may find no link to a hub outside it. This sample contains the largest hubs.
  for (size_t i = 0; follows_overflow && !index_.overflow_.empty() && i < kStartingHubs; ++i)
    visit({&index_.overflow_[i * index_.overflow_.size() / kStartingHubs].first, 1});
  std::priority_queue<Ranked> found;
  std::priority_queue<Ranked, std::vector<Ranked>, std::greater<>> open;
  for (size_t next = 0;; open.pop()) {
    for (; next < ranked_.size(); ++next) {
      const Ranked& ranked = ranked_[next];
      if (found.size() == breadth && found.top() < ranked) continue;
      if (found.size() == breadth) found.pop();
      found.push(ranked);
      if (expanded_[ranked.second]) continue;
      open.push(ranked);
      __builtin_prefetch(graph->get_linklist0(ranked.second));
    }
    if (open.empty() || found.top() < open.top()) break;
    expanded_[open.top().second] = true;
    visit(index_.links_of(open.top().second));
    if (!follows_overflow || !index_.is_hub_[open.top().second]) continue;
    const auto first = std::ranges::lower_bound(index_.overflow_, std::pair(open.top().second, uint32_t{0}));
    for (auto link = first; link != index_.overflow_.end() && link->first == open.top().second; ++link) visit({&link->second, 1});
  }
  std::vector<Neighbor> neighbors(found.size());
  for (; !found.empty(); found.pop()) neighbors[found.size() - 1] = {found.top().first, found.top().second};
  for (Neighbor& neighbor : neighbors) neighbor.node = static_cast<uint32_t>(graph->getExternalLabel(neighbor.node));
  return neighbors;
}

std::vector<HnswIndex::Neighbor> HnswIndex::Walk::passed_by(double distance, const std::vector<bool>& marked_points) const {
  std::vector<Neighbor> passed;
  for (const auto& [own_distance, id] : ranked_) {
    if (marked_points[index_.points_of_ids_[id]] && own_distance > distance)
      passed.push_back({own_distance, static_cast<uint32_t>(index_.library_->graph->getExternalLabel(id))});
  }
  return passed;
}

std::optional<SavedGraph> HnswIndex::save() const {
  HnswFile file;
  library_->graph->saveIndex(file.path());
  HnswHeader header;
  if (!file.read(header) || header.node_bytes != sizeof(HnswNode) || header.nodes > capacity_) return std::nullopt;
  std::vector<HnswNode> nodes(header.nodes);
  if (!std::ranges::all_of(nodes, [&](HnswNode& node) { return file.read(node); })) return std::nullopt;

  SavedGraph saved;
  saved.entry_node = static_cast<uint32_t>(nodes.at(header.entry_node).label);
  saved.nodes.resize(nodes.size());
  const auto append = [&](const auto& links) {
    saved.links.push_back(links.count);
    for (size_t i = 0; i < links.count; ++i) saved.links.push_back(static_cast<uint32_t>(nodes.at(links.nodes.at(i)).label));
  };
  for (const HnswNode& node : nodes) {
    uint32_t upper_bytes = 0;
    if (!file.read(upper_bytes)) return std::nullopt;
    const auto layers = static_cast<uint32_t>(1 + upper_bytes / sizeof(HnswUpperLinks));
    saved.nodes.at(node.label) = {0, layers, saved.links.size()};
    append(node.links);
    for (uint32_t layer = 1; layer < layers; ++layer) {
      HnswUpperLinks links;
      if (!file.read(links)) return std::nullopt;
      append(links);
    }
  }
  os::release_pages(nodes);
  return saved;
}

bool HnswIndex::restore(const SavedGraph& saved, std::span<const uint32_t> points) {
  HnswFile file;
  const size_t nodes = points.size();
  const uint32_t top_layer = saved.nodes[saved.entry_node].layers - 1;
  file.write(HnswHeader{.capacity = nodes, .nodes = nodes, .top_layer = top_layer, .entry_node = saved.entry_node});
  for (size_t node = 0; node < nodes; ++node)
    file.write(HnswNode{HnswLinks<2 * kGraphLinks>(saved.neighbors(node, 0)), points[node], node});
  for (size_t node = 0; node < nodes; ++node) {
    file.write(static_cast<uint32_t>((saved.nodes[node].layers - 1) * sizeof(HnswUpperLinks)));
    for (uint32_t layer = 1; layer < saved.nodes[node].layers; ++layer) file.write(HnswUpperLinks(saved.neighbors(node, layer)));
  }
  if (!file.flush()) return false;
  try {
    library_->graph = std::make_unique<hnswlib::HierarchicalNSW<double>>(library_.get(), file.path());
  } catch (const std::runtime_error&) {
    return false;
  }
  library_->graph->setEf(1);
  capacity_ = nodes;
  points_of_ids_.assign(points.begin(), points.end());
  ids_of_nodes_.resize(nodes);
  std::iota(ids_of_nodes_.begin(), ids_of_nodes_.end(), 0);
  set_overflow(find_overflow(nodes));
  return true;
}

uint64_t HnswIndex::bytes_for(size_t capacity) {
  constexpr size_t kLockBytes = 40;
  constexpr size_t kFixedLocks = 65536;
  constexpr size_t kOtherNodeBytes =
      72;  // its label in a hash table, its id and point, its upper layers on average, and its marks in searches
  return capacity == 0 ? 0 : capacity * (sizeof(HnswNode) + kLockBytes + kOtherNodeBytes) + kFixedLocks * kLockBytes;
}

}  // namespace stator::storage
