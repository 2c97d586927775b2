// One search of a set (vector_set.h). Codes give only bounds of a distance, so it proposes every entry that may be among the
// nearest, and the caller scores their rows.
//
// The graph knows nothing of filters and deletions, so it is asked for as many more candidates as these are expected to remove,
// and again for more while the result is in doubt. When that costs more than an exact search, one is made. A sample of the
// searches is made in both ways, which tells how much wider the others have to begin (recall_checks.h).
#include <algorithm>
#include <bit>
#include <cmath>
#include <queue>
#include <tuple>
#include <utility>

#include "storage/vectors/vector_set.h"

namespace stator::storage {

class VectorSet::Search {
 public:
  Search(const VectorSet& set, const VectorSearch& search, const QueryCodes& query)
      : set_(set),
        search_(search),
        codec_(set.points_.space().codec),
        query_(query),
        filter_(set.columns_, search.query.filter) {}

  SetCandidates run() {
    SetCandidates candidates;
    candidates.method = find();
    candidates.sample = sample_;
    narrow();
    candidates.crowded = crowded_keys();
    break_ties();
    if (found_.size() > kRowsMax) {
      candidates.method = VectorSearchMethod::kDisk;
      return candidates;
    }
    // With the nearest first, the caller builds few results that it later displaces.
    std::ranges::sort(found_, {}, &Found::distance);
    for (const Found& found : found_) candidates.rows.push_back({entry_of(found).key, entry_of(found).version});
    return candidates;
  }

 private:
  // The margins for the error of a code. Two steps are at least four standard deviations, and an entry is lost only if two errors
  // together exceed both margins. A graph misses more than the smaller margin does.
  static constexpr double kExactSteps = 2;
  static constexpr double kGraphSteps = 0.75;
  // Rounding may order ties differently than their scores, so the caller gets a few more to choose from.
  static constexpr size_t kNearTiesMax = 16;
  static constexpr size_t kChanceTwinsMax = 16;
  static constexpr size_t kCrowd = 64;
  static constexpr size_t kRowsMax = 16384;
  static constexpr size_t kFilterSamples = 512;

  struct Found {
    double distance;
    double lower_bound;
    uint32_t entry;
    uint32_t point;
  };

  const Entry& entry_of(const Found& found) const { return set_.entries_[found.entry]; }
  const VectorCode& code_of(uint32_t point) const { return set_.points_.code(point); }
  double estimate(uint32_t point) const { return codec_.estimate(query_.like(code_of(point)), code_of(point)); }
  DistanceBounds bounds_of(uint32_t point, double distance) const {
    return codec_.bounds(query_.like(code_of(point)), code_of(point), distance, steps_);
  }

  void restart(double steps) {
    steps_ = steps;
    found_.clear();
    upper_bounds_ = {};
    limit_ = HUGE_VAL;
  }

  void keep(const Found& found, double upper_bound) {
    found_.push_back(found);
    upper_bounds_.push(upper_bound);
    if (upper_bounds_.size() > search_.count) upper_bounds_.pop();
    if (upper_bounds_.size() == search_.count) limit_ = upper_bounds_.top();
  }

  void offer(uint32_t number, double distance, DistanceBounds bounds) {
    if (bounds.lower > limit_) return;
    const Entry& entry = set_.entries_[number];
    if (search_.range.contains(entry.key) && !search_.excluded.contains(entry.key))
      keep({distance, bounds.lower, number, entry.point}, bounds.upper);
  }

  void offer_point(uint32_t point, double distance) {
    const DistanceBounds bounds = bounds_of(point, distance);
    if (bounds.lower > limit_) return;
    for (uint32_t entry = set_.first_entries_[point]; entry != kNoNumber; entry = set_.entries_[entry].next) {
      if (filter_.passes(entry)) offer(entry, distance, bounds);
    }
  }

  VectorSearchMethod search_exactly() {
    restart(kExactSteps);
    for (size_t first = 0; first < set_.size(); first += ColumnFilter::kBlock) {
      for (uint64_t bits = filter_.passing(first, std::min(ColumnFilter::kBlock, set_.size() - first)); bits != 0;
           bits &= bits - 1) {
        const auto entry = static_cast<uint32_t>(first + std::countr_zero(bits));
        const uint32_t point = set_.entries_[entry].point;
        const double distance = estimate(point);
        offer(entry, distance, bounds_of(point, distance));
      }
    }
    return VectorSearchMethod::kExact;
  }

  // Estimated from a sample. Its step is a large prime, so values that recur with a period do not bias it.
  double share_passing_filter() const {
    if (filter_.is_empty()) return 1;
    double passing = 0;
    for (size_t i = 0; i < kFilterSamples; ++i) passing += filter_.passes(i * 2654435761U % set_.size()) ? 1 : 0;
    return passing / kFilterSamples;
  }

  VectorSearchMethod find() {
    if (!set_.has_links()) return search_exactly();
    const VectorGraph& graph = *set_.graph_;
    const double share = share_passing_filter();
    const double passing_nodes = share * static_cast<double>(graph.live_nodes());
    if (passing_nodes == 0) return search_exactly();
    saved_distances_ = share * static_cast<double>(set_.live_points_) - static_cast<double>(graph.waiting().size());
    usual_breadth_ = graph.breadth().to_find(search_.count) * static_cast<double>(graph.nodes().size()) / passing_nodes;
    if (!SearchBreadth::is_cheaper(usual_breadth_, saved_distances_)) return search_exactly();
    HnswIndex::Walk walk(graph.index(), codec_, query_);
    if (!widen(walk, 0)) return search_exactly();
    const RecallChecks::Query kind{graph.remoteness(query_, neighbors_), !filter_.is_empty()};
    const RecallChecks::Plan plan = graph.checks().plan(kind, static_cast<uint64_t>(share * static_cast<double>(set_.size())));
    if (plan.checks) return check(walk, kind, plan);
    return search_graph(walk, plan.doublings) != RecallChecks::kExact ? VectorSearchMethod::kGraph : search_exactly();
  }

  // Continues the walk, and sets neighbors_. Returns false if an exact search is better.
  bool widen(HnswIndex::Walk& walk, size_t doublings) {
    const double wanted = std::ldexp(usual_breadth_, static_cast<int>(doublings));
    if (doublings == RecallChecks::kExact || !SearchBreadth::is_cheaper(wanted, saved_distances_)) return false;
    const auto breadth = static_cast<size_t>(wanted);
    if (neighbors_.size() != breadth) neighbors_ = walk.widen(breadth);
    // Otherwise the walk is trapped in a small part of the graph.
    return neighbors_.size() == breadth || 2 * neighbors_.size() >= set_.graph_->nodes().size();
  }

  // Begins with so many doublings of the usual breadth. Returns how many it took to be convincing, or kExact if it has given up.
  size_t search_graph(HnswIndex::Walk& walk, size_t doublings) {
    const VectorGraph& graph = *set_.graph_;
    for (; widen(walk, doublings); ++doublings) {
      restart(kGraphSteps);
      for (const auto& neighbor : neighbors_) offer_node(graph.nodes()[neighbor.node], neighbor.distance);
      const double farthest = codec_.ranks_by_product() ? limit_ : limit_ * limit_;
      if (neighbors_.size() < graph.nodes().size() && !graph.is_convincing(query_, neighbors_, farthest)) continue;
      // A point that became a twin by chance may be near although its node is not. A large group is a cluster of its own.
      for (const auto& [distance, node] : walk.passed_by(neighbors_.back().distance, graph.points_with_twins())) {
        if (graph.nodes()[node].twins <= kChanceTwinsMax) offer_node(graph.nodes()[node], distance);
      }
      for (const uint32_t point : graph.waiting()) offer_point(point, estimate(point));
      return doublings;
    }
    return RecallChecks::kExact;
  }

  // Finds the exact results, and measures how many of them the graph misses at each breadth. Returns the method that the search
  // would have had without the check.
  VectorSearchMethod check(HnswIndex::Walk& walk, const RecallChecks::Query& kind, const RecallChecks::Plan& plan) {
    Search trial = *this;
    search_exactly();
    const std::vector<double> exact = nearest_distances();
    RecallChecks::Misses misses{};
    VectorSearchMethod method = VectorSearchMethod::kExact;
    for (size_t next = 0; !exact.empty();) {
      const size_t taken = trial.search_graph(walk, next);
      if (taken == RecallChecks::kExact) break;
      // Distances are compared instead of keys, so that any of several tied entries counts.
      const auto found =
          std::ranges::count_if(trial.nearest_distances(), [&](double distance) { return distance <= exact.back(); });
      for (; next <= taken; ++next) misses[next] = 1 - static_cast<double>(found) / static_cast<double>(exact.size());
      if (taken < plan.doublings) continue;
      method = VectorSearchMethod::kGraph;
      if (misses[taken] == 0) break;
    }
    set_.graph_->checks().record(kind, misses);
    sample_ = {misses[plan.doublings], plan.unchecked};
    return method;
  }

  // Of the best `count` entries that were found, in ascending order.
  std::vector<double> nearest_distances() const {
    std::vector<double> distances;
    for (const Found& found : found_) {
      if (found.lower_bound <= limit_) distances.push_back(codec_.estimate(query_.precise, code_of(found.point)));
    }
    std::ranges::sort(distances);
    distances.resize(std::min(distances.size(), search_.count));
    return distances;
  }

  void offer_node(const VectorGraph::Node& node, double distance) {
    if (node.dead) return;
    offer_point(node.point, distance);
    if (node.twins == 0) return;
    const double reach = node.radius * (codec_.ranks_by_product() ? query_.precise.length : 1);
    if (bounds_of(node.point, distance).lower - reach > limit_) return;
    for (uint32_t twin = node.first_twin; twin != kNoNumber; twin = set_.graph_->next_twin(twin))
      offer_point(twin, estimate(twin));
  }

  void erase_beyond_limit() {
    std::erase_if(found_, [this](const Found& found) { return found.lower_bound > limit_; });
  }

  // Compares the remaining points with the precise query, which halves the margins. It leaves found_ sorted by point.
  void narrow() {
    erase_beyond_limit();
    std::ranges::sort(found_, {}, &Found::point);
    if (found_.size() <= search_.count) return;
    const std::vector<Found> wide = std::exchange(found_, {});
    restart(steps_);
    for (const Found& found : wide) {
      const VectorCode& code = code_of(found.point);
      const bool repeated = !found_.empty() && found_.back().point == found.point;
      const double distance = repeated ? found_.back().distance : codec_.estimate(query_.precise, code);
      const DistanceBounds bounds = codec_.bounds(query_.precise, code, distance, steps_);
      keep({distance, bounds.lower, found.entry, found.point}, bounds.upper);
    }
    erase_beyond_limit();
  }

  // Whether the row would tell no more about the distance than the code does.
  bool is_certain(const Found& found) const {
    return code_of(found.point).error == 0 ||
           (query_.precise.length == 0 && set_.points_.space().spec.distance != model::DistanceFunction::kEuclidean);
  }

  std::vector<std::string> crowded_keys() const {
    const size_t tolerated = 2 * search_.count + kCrowd;
    std::vector<std::string> keys;
    for (size_t i = 0; found_.size() > tolerated && i < found_.size() && keys.size() < kRowsMax; ++i) {
      if (!is_certain(found_[i]) && (i == 0 || found_[i].point != found_[i - 1].point)) keys.push_back(entry_of(found_[i]).key);
    }
    if (keys.size() <= tolerated) keys.clear();
    return keys;
  }

  // Entries can be ordered without their rows if they share a point, or if their distances are certain. Only the best of each
  // such group stay. Keys break ties, as they do for the caller.
  void break_ties() {
    const auto wanted = static_cast<ptrdiff_t>(search_.count + kNearTiesMax);
    if (std::ssize(found_) <= wanted) return;
    const auto append_best = [&](auto first, auto end, std::vector<Found>& out) {
      const auto last = first + std::min(wanted, end - first);
      std::partial_sort(first, last, end, [this](const Found& a, const Found& b) {
        return std::tie(a.distance, entry_of(a).key) < std::tie(b.distance, entry_of(b).key);
      });
      out.insert(out.end(), first, last);
    };
    std::vector<Found> kept, certain;
    for (auto first = found_.begin(), end = first; first != found_.end(); first = end) {
      end = std::find_if(first, found_.end(), [&](const Found& found) { return found.point != first->point; });
      append_best(first, end, is_certain(*first) ? certain : kept);
    }
    for (Found& found : certain) found.distance = codec_.precise_distance(query_.precise, code_of(found.point));
    append_best(certain.begin(), certain.end(), kept);
    found_ = std::move(kept);
  }

  const VectorSet& set_;
  const VectorSearch& search_;
  const VectorCodec& codec_;
  const QueryCodes query_;
  const ColumnFilter filter_;

  double usual_breadth_ = 0;
  double saved_distances_ = 0;  // those that only an exact search computes
  std::vector<HnswIndex::Neighbor> neighbors_;
  std::optional<RecallSample> sample_;

  double steps_ = kExactSteps;
  std::vector<Found> found_;
  std::priority_queue<double> upper_bounds_;  // the smallest `count` of found_
  double limit_ = HUGE_VAL;                   // no result is farther
};

SetCandidates VectorSet::search(const VectorSearch& search) const {
  const VectorCodec& codec = points_.space().codec;
  std::vector<float> vector = search.query.vector;
  codec.normalize(vector);
  const OwnedCode quantized = codec.encode(vector, VectorPrecision::kBytes, 0);
  const OwnedCode precise = codec.encode(vector, VectorPrecision::kFloats, 0);
  return Search(*this, search, {*quantized, *precise}).run();
}

}  // namespace stator::storage
