// How points get their places in a graph.
#include "storage/vectors/vector_graph.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <queue>
#include <utility>

#include "model/assert.h"

namespace stator::storage {
namespace {

// A point is a twin of its nearest node if their squared distance is below this share of that to the last of so many nodes.
constexpr double kTwinShare = 0.25;
constexpr size_t kProbedNodes = 12;
// Further points become nodes. Their neighbours are then as near as their twins, so a large cluster gets links of its own.
constexpr size_t kTwinsMax = 1024;
constexpr double kRadiusSteps = 2;
constexpr double kReusedShareMax = 0.75;

// A search is convincing if its last candidate is farther than its results by a share of their squared distance. The share grows
// from the first to the second value as the results become as far as unrelated vectors.
constexpr double kNearContrastShare = 0.06;
constexpr double kFarContrastShare = 0.19;
// Half of its candidates, or so many, also have to be apart by this share.
constexpr size_t kPlacesMax = 32;
constexpr double kPlaceShare = 0.5;
constexpr size_t kSampledNodes = 16;
constexpr size_t kPointsForMean = 1024;

}  // namespace

VectorGraph::~VectorGraph() {
  for (const Node& node : nodes_) points_.release(node.point);
}

void VectorGraph::add(uint32_t point) {
  resize_tightly(places_, points_.end());
  has_twins_.resize(points_.end());
  places_[point] = {Place::kWaiting, static_cast<uint32_t>(waiting_.size())};
  resize_tightly(waiting_, waiting_.size() + 1);
  waiting_.back() = point;
}

void VectorGraph::remove(uint32_t point) {
  const Place place = places_[point];
  STATOR_ASSERT(place.kind != Place::kNone, "a point is removed once");
  if (place.kind == Place::kWaiting) return stop_waiting(point, {});
  places_[point] = {};
  Node& node = nodes_[place.at];
  if (place.kind == Place::kNode) {
    release_twins(place.at);
    node.dead = true;
    dead_.insert(place.at);
    return;
  }
  uint32_t* twin = &node.first_twin;
  while (*twin != point) twin = &places_[*twin].next_twin;
  *twin = place.next_twin;
  if (--node.twins == 0) node.radius = 0;
}

void VectorGraph::stop_waiting(uint32_t point, Place place) {
  STATOR_ASSERT(places_[point].kind == Place::kWaiting, "a point has one place");
  places_[waiting_.back()].at = places_[point].at;
  waiting_[places_[point].at] = waiting_.back();
  resize_tightly(waiting_, waiting_.size() - 1);
  places_[point] = place;
}

// A dead hub is left for a point near it. If it moved away, no search would reach the nodes that depend on it.
uint32_t VectorGraph::vacant_node() {
  for (; !dead_.empty() && index_.is_hub(*dead_.begin()); ++dead_hubs_) dead_.erase(dead_.begin());
  return dead_.empty() ? static_cast<uint32_t>(nodes_.size()) : *dead_.begin();
}

void VectorGraph::occupy(uint32_t node, uint32_t point) {
  stop_waiting(point, {Place::kNode, node});
  points_.retain(point);
  link_distance_.prepare(point);
  if (nodes_[node].dead) {
    if (dead_.erase(node) == 0) --dead_hubs_;
    points_.release(nodes_[node].point);
  }
  nodes_[node] = {point};
}

bool VectorGraph::add_twin(uint32_t node, uint32_t point) {
  Node& shared = nodes_[node];
  if (shared.dead || shared.twins == kTwinsMax) return false;
  const double radius =
      points_.space()
          .metric.bounds(points_.code(point), points_.code(shared.point), separation(point, shared.point), kRadiusSteps)
          .upper;
  if (radius > std::numeric_limits<float>::max()) return false;
  stop_waiting(point, {Place::kTwin, node, std::exchange(shared.first_twin, point)});
  shared.radius = std::max(shared.radius, static_cast<float>(radius));
  ++shared.twins;
  has_twins_[shared.point] = true;
  return true;
}

void VectorGraph::release_twins(uint32_t node) {
  Node& shared = nodes_[node];
  while (shared.first_twin != kNoNumber) add(std::exchange(shared.first_twin, next_twin(shared.first_twin)));
  if (!shared.dead) has_twins_[shared.point] = false;
  shared.twins = 0;
  shared.radius = 0;
}

double VectorGraph::separation(uint32_t a, uint32_t b) const {
  return std::max(points_.space().metric.estimate(points_.code(a), points_.code(b)), 0.0);
}

void VectorGraph::probe(Planned& planned) const {
  const VectorCode& code = points_.code(planned.point);
  std::vector<HnswIndex::Neighbor> neighbors =
      HnswIndex::Walk(index_, points_.space().metric, {code, code}).widen(kProbedNodes, /*follows_overflow=*/false);
  if (neighbors.size() < kProbedNodes) return;
  for (auto& neighbor : neighbors) neighbor.distance = separation(planned.point, nodes_[neighbor.node].point);
  const auto [nearest, farthest] = std::ranges::minmax(neighbors, {}, &HnswIndex::Neighbor::distance);
  planned.twin_distance = kTwinShare * farthest.distance;
  if (nearest.distance < planned.twin_distance) planned.twin_node = nearest.node;
  for (const auto& neighbor : neighbors) {
    if (nodes_[neighbor.node].radius > std::sqrt(2 * planned.twin_distance)) planned.loose_nodes.push_back(neighbor.node);
  }
}

// Searches and link() take turns, and a search reads every waiting point. So the batches grow with these.
void VectorGraph::plan(BuildThreads& threads) {
  calibrate();
  if (nodes_.empty() || linked_since_centering_ > nodes_.size() / 8) center_links();
  if (linked_since_overflow_ > nodes_.size() / 32) {
    linked_since_overflow_ = 0;
    planned_overflow_ = index_.find_overflow(nodes_.size());
  }
  // Moving a node takes several times as long as adding one, and on one thread.
  const size_t usual = dead_.empty() ? threads.size() * (8 + waiting_.size() / 4000) : 2 + waiting_.size() / 8000;
  const size_t batch = std::min({usual, kBatchMax, waiting_.size(), 1 + nodes_.size() / 4});
  // Points often arrive by topic, and a graph is better if they are linked in no such order.
  for (size_t i = 0; i < batch; ++i) {
    const size_t part = waiting_.size() / batch;
    planned_.push_back({waiting_[i * part + random_() % part]});
  }
  threads.run(batch, [this](size_t i) { probe(planned_[i]); });
}

void VectorGraph::link(BuildThreads& threads) {
  if (planned_overflow_) index_.set_overflow(std::move(*planned_overflow_));
  planned_overflow_.reset();
  const auto first_new = static_cast<uint32_t>(nodes_.size());
  std::vector<uint32_t> occupied;
  for (const Planned& planned : std::exchange(planned_, {})) {
    // The probe has not seen the earlier points of this batch, one of which may even have taken its node.
    const auto is_near = [&](uint32_t node) { return separation(planned.point, nodes_[node].point) < planned.twin_distance; };
    uint32_t node = planned.twin_node;
    if (node == kNoNumber || !is_near(node)) {
      const auto found = std::ranges::find_if(occupied, is_near);
      node = found != occupied.end() ? *found : kNoNumber;
    }
    if (node != kNoNumber && add_twin(node, planned.point)) continue;

    for (const uint32_t loose : planned.loose_nodes) release_twins(loose);
    if (node == kNoNumber || !nodes_[node].dead) node = vacant_node();
    if (node == nodes_.size()) resize_tightly(nodes_, node + 1);
    occupy(node, planned.point);
    occupied.push_back(node);
    if (node >= first_new) continue;
    index_.put(node, planned.point);  // hnswlib 0.6 cannot move several nodes at once
    ++reused_nodes_;
  }
  index_.reserve(nodes_.size());
  threads.run(nodes_.size() - first_new,
              [&](size_t i) { index_.put(static_cast<uint32_t>(first_new + i), nodes_[first_new + i].point); });
  uncalibrated_ += occupied.size();
  linked_since_overflow_ += occupied.size();
  linked_since_centering_ += occupied.size();
  linked_since_checks_began_ += occupied.size();
  for (const uint32_t node : occupied) index_.extend_overflow(node);
  if (linked_since_checks_began_ > nodes_.size() / 2) {
    linked_since_checks_began_ = 0;
    checks_.restart();
  }
}

// The waiting points count too, so that the first links are made for the final mean.
void VectorGraph::center_links() {
  linked_since_centering_ = 0;
  const size_t count = nodes_.size() + waiting_.size();
  if (!points_.space().codec.ranks_by_product() || count == 0) return;
  std::vector<uint32_t> sample(std::min(count, kPointsForMean));
  for (size_t i = 0; i < sample.size(); ++i) {
    const size_t at = i * count / sample.size();
    sample[i] = at < nodes_.size() ? nodes_[at].point : waiting_[at - nodes_.size()];
  }
  link_distance_.center_on(sample);
  for (const Node& node : nodes_) link_distance_.prepare(node.point);
}

// The interval grows with the cost of the exact search, which thus takes less than a tenth of a build.
void VectorGraph::calibrate() {
  if (uncalibrated_ < std::max(SearchBreadth::kNeighbors, nodes_.size() / 128)) return;
  uncalibrated_ = 0;
  const uint32_t sample = nodes_[random_() % nodes_.size()].point;
  const VectorCode& code = points_.code(sample);
  std::priority_queue<double> nearest(std::less<double>(), std::vector(SearchBreadth::kNeighbors, HUGE_VAL));
  for (const Node& node : nodes_) {
    const double distance = points_.space().codec.estimate(code, points_.code(node.point));
    if (node.point == sample || distance >= nearest.top()) continue;
    nearest.pop();
    nearest.push(distance);
  }
  breadth_.measure([&](size_t breadth) -> size_t {
    HnswIndex::Walk walk(index_, points_.space().codec, {code, code}, sample);
    for (; SearchBreadth::is_cheaper(static_cast<double>(breadth), static_cast<double>(nodes_.size())); breadth *= 2) {
      const auto found = walk.widen(breadth);
      if (found.size() == breadth && is_convincing({code, code}, found, found[SearchBreadth::kNeighbors - 1].distance))
        return std::ranges::count_if(found, [&](const auto& neighbor) { return neighbor.distance <= nearest.top(); });
    }
    return SearchBreadth::kNeighbors;
  });
}

// The breadth was measured with queries that are like the data. Another query may have little to steer by, or one dense topic may
// take up all its candidates.
bool VectorGraph::is_convincing(const QueryCodes& query, const std::vector<HnswIndex::Neighbor>& neighbors,
                                double farthest) const {
  if (farthest > neighbors.back().distance) return false;
  const VectorCodec& codec = points_.space().codec;
  const auto point_of = [this](const HnswIndex::Neighbor& neighbor) { return nodes_[neighbor.node].point; };
  // A dot product is like a squared distance if the query is scaled to the length of the results.
  double scale = 1, reach = farthest;
  if (codec.ranks_by_product()) {
    if (query.precise.length == 0) return false;
    double length = 0;
    for (const auto& neighbor : neighbors)
      length += points_.code(point_of(neighbor)).length / static_cast<double>(neighbors.size());
    scale = 2 * length / query.precise.length;
    reach = 2 * length * length + scale * farthest;
  }
  // A query may be far from all the data, as a text is from images. Then the extent of the data is the measure.
  double extent = 0;
  for (size_t i = 0; i < kSampledNodes; ++i)
    extent = std::max(extent, separation(point_of(neighbors.front()), nodes_[i * nodes_.size() / kSampledNodes].point) / 2);
  reach = std::min(reach, extent);
  const double contrast = std::lerp(kNearContrastShare, kFarContrastShare, reach > 0 ? std::pow(reach / extent, 3) : 0);
  if (scale * (neighbors.back().distance - farthest) < contrast * reach) return false;

  const size_t wanted = std::min(neighbors.size() / 2, kPlacesMax);
  std::vector<uint32_t> places;
  for (auto neighbor = neighbors.rbegin(); neighbor != neighbors.rend() && places.size() < wanted; ++neighbor) {
    const auto is_near = [&](uint32_t place) { return separation(point_of(*neighbor), place) < kPlaceShare * reach; };
    if (std::none_of(places.rbegin(), places.rend(), is_near)) places.push_back(point_of(*neighbor));
  }
  return places.size() == wanted;
}

double VectorGraph::remoteness(const QueryCodes& query, const std::vector<HnswIndex::Neighbor>& neighbors) const {
  const uint32_t nearest = nodes_[neighbors.front().node].point;
  double distance = neighbors.front().distance;
  if (points_.space().codec.ranks_by_product() && query.precise.length > 0) {
    const double length = points_.code(nearest).length;  // to which the query is scaled
    distance = 2 * length * (length + distance / query.precise.length);
  }
  const double spread = separation(nearest, nodes_[neighbors.back().node].point);
  return spread > 0 ? distance / spread : HUGE_VAL;
}

bool VectorGraph::is_worn() const {
  return static_cast<double>(reused_nodes_ + std::min(dead_.size(), waiting_.size())) >
         kReusedShareMax * static_cast<double>(nodes_.size());
}

std::optional<SavedGraph> VectorGraph::save() const {
  std::optional<SavedGraph> saved = index_.save();
  if (!saved) return saved;
  saved->inverted = link_distance_.is_inverted();
  saved->breadth = breadth_.save();
  saved->reused_nodes = static_cast<uint32_t>(std::min<uint64_t>(reused_nodes_, UINT32_MAX));
  for (uint32_t node = 0; node < nodes_.size(); ++node) {
    saved->nodes[node].vector_hash = nodes_[node].dead ? 0 : points_.hash(nodes_[node].point);
    for (uint32_t twin = nodes_[node].first_twin; twin != kNoNumber; twin = next_twin(twin))
      saved->twins.push_back({points_.hash(twin), node});
  }
  std::ranges::reverse(saved->twins);  // restore() adds each at the front
  return saved;
}

uint32_t VectorGraph::waiting_point(uint64_t hash) const {
  const uint32_t point = points_.find(hash);
  return point < places_.size() && places_[point].kind == Place::kWaiting ? point : kNoNumber;
}

bool VectorGraph::restore(const SavedGraph& saved) {
  STATOR_ASSERT(nodes_.empty(), "a graph is restored before it is built");
  std::vector<uint32_t> own;
  for (const SavedGraph::Node& node : saved.nodes) own.push_back(waiting_point(node.vector_hash));
  for (const SavedGraph::Twin& twin : saved.twins) {
    if (own[twin.node] == kNoNumber) own[twin.node] = waiting_point(twin.vector_hash);
  }
  // Half of the vectors are gone after a split. Such a graph still serves while a new one is built.
  if (5 * static_cast<size_t>(std::ranges::count(own, kNoNumber)) > 3 * own.size()) return false;

  // A node whose vector is gone is dead, and borrows that of a neighbour, so that all paths remain.
  std::vector<uint32_t> points = own;
  const uint32_t any = std::ranges::min(own);
  for (size_t node = 0; node < own.size(); ++node) {
    if (own[node] != kNoNumber) continue;
    const auto neighbors = saved.neighbors(node, 0);
    const auto known =
        std::find_if(neighbors.rbegin(), neighbors.rend(), [&](uint32_t other) { return own[other] != kNoNumber; });
    points[node] = known != neighbors.rend() ? own[*known] : any;
  }
  if (!index_.restore(saved, points)) return false;

  nodes_.resize(own.size());
  for (uint32_t node = 0; node < own.size(); ++node) {
    if (own[node] != kNoNumber && places_[own[node]].kind == Place::kWaiting) {
      occupy(node, own[node]);
    } else {
      nodes_[node] = {.point = points[node], .dead = true};
      points_.retain(points[node]);
      dead_.insert(node);
    }
  }
  for (const SavedGraph::Twin& twin : saved.twins) {
    if (const uint32_t point = waiting_point(twin.vector_hash); point != kNoNumber) add_twin(twin.node, point);
  }
  breadth_.restore(saved.breadth);
  center_links();
  // Earlier releases linked by the dot product itself. Such a graph counts as worn, so it serves only until it is rebuilt.
  reused_nodes_ = link_distance_.is_inverted() && !saved.inverted ? UINT32_MAX : saved.reused_nodes;
  return true;
}

uint64_t VectorGraph::bytes() const {
  constexpr size_t kTreeNodeBytes = 48;
  return sizeof(*this) + index_.bytes() + link_distance_.bytes() + array_bytes(places_, waiting_, nodes_) +
         dead_.size() * kTreeNodeBytes;
}

uint64_t VectorGraph::growth_bytes(size_t points) const {
  return index_.growth_bytes(live_nodes() + dead_hubs_ + std::min(points, waiting_.size()));
}

uint64_t VectorGraph::bytes_for(size_t points) { return HnswIndex::bytes_for(points) + points * (sizeof(Place) + sizeof(Node)); }

}  // namespace stator::storage
