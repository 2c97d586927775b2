// One search of a set (vector_set.h). The graph knows nothing of filters and deletions, so it is asked for as many more
// candidates as these are expected to remove, and again for more if too few remain. When that costs more than an exact search,
// one is made.
#include <algorithm>
#include <cmath>
#include <tuple>

#include "storage/vectors/vector_set.h"

namespace stator::storage {

class VectorSet::Search {
 public:
  Search(const VectorSet& set, const VectorSearch& search)
      : set_(set), search_(search), vector_(search.query.vector), filters_(set.space_.filter_hashes(search.query.filters)) {
    set_.space_.distance.normalize(vector_);
  }

  VectorCandidates run() {
    VectorCandidates candidates{.method = rank()};
    // More vectors are nearly tied than the caller can get, so 32-bit sums must not choose among them.
    if (is_full() && is_nearly_tied(best_[search_.count - 1], best_.back())) {
      precise_up_to_ = best_.back().distance + kNearTie * std::abs(best_.back().distance);
      best_.clear();
      candidates.method = rank();
    }
    for (const Found& found : best_) {
      if (candidates.rows.size() >= search_.count && !is_nearly_tied(best_[search_.count - 1], found)) break;
      candidates.rows.push_back({*found.entry->key, found.entry->version});
    }
    return candidates;
  }

 private:
  // Rounding may order these differently than their scores, so the caller gets a few more to choose from.
  static constexpr size_t kNearTiesMax = 16;
  static constexpr double kNearTie = 1e-5;
  static constexpr size_t kFilterSamples = 512;

  struct Found {
    double distance;
    const Entry* entry;
    bool operator<(const Found& other) const {
      return std::tie(distance, *entry->key) < std::tie(other.distance, *other.entry->key);
    }
  };
  static bool is_nearly_tied(const Found& a, const Found& b) {
    return b.distance - a.distance <= kNearTie * std::abs(a.distance);
  }

  // Fills best_, in order.
  VectorSearchMethod rank() {
    const bool by_graph = search_graph();
    if (by_graph) {
      for (const Point* point : set_.unlinked_) offer_entries(*point, distance_to(*point));
    } else {
      search_exactly();
    }
    std::sort_heap(best_.begin(), best_.end());
    return by_graph ? VectorSearchMethod::kGraph : VectorSearchMethod::kExact;
  }

  double refined(const Point& point, double distance) const {
    return distance <= precise_up_to_ ? set_.space_.distance.in_double_precision(vector_.data(), point.components) : distance;
  }
  double distance_to(const Point& point) const { return refined(point, set_.space_.distance(vector_.data(), point.components)); }

  bool passes_filters(size_t position) const {
    const uint64_t* hashes = set_.filter_hashes_.data() + position * filters_.size();
    for (size_t i = 0; i < filters_.size(); ++i) {
      if (filters_[i] != 0 && filters_[i] != hashes[i]) return false;
    }
    return true;
  }

  // Estimated from a sample. Its step is a large prime, so values that recur with a period do not bias it.
  double share_passing_filters() const {
    if (search_.query.filters.empty() || set_.entries_.empty()) return 1;
    double passing = 0;
    for (size_t i = 0; i < kFilterSamples; ++i) passing += passes_filters(i * 2654435761U % set_.entries_.size()) ? 1 : 0;
    return passing / kFilterSamples;
  }

  bool is_wanted(const Entry& entry) const {
    return search_.range.contains(*entry.key) && !search_.excluded.contains(*entry.key);
  }
  bool is_full() const { return best_.size() == search_.count + kNearTiesMax; }

  void offer(const Found& found) {
    if ((is_full() && !(found < best_.front())) || !is_wanted(*found.entry)) return;
    if (is_full()) {
      std::pop_heap(best_.begin(), best_.end());
      best_.pop_back();
    }
    best_.push_back(found);
    std::push_heap(best_.begin(), best_.end());
  }

  // Returns whether one of them passes the filters.
  bool offer_entries(const Point& point, double distance) {
    bool passed = false;
    for (const Entry* entry = point.entries; entry != nullptr; entry = entry->next) {
      if (!passes_filters(entry->position)) continue;
      passed = true;
      offer({distance, entry});
    }
    return passed;
  }

  void search_exactly() {
    for (size_t i = 0; i < set_.entries_.size(); ++i) {
      if (passes_filters(i)) offer({distance_to(*set_.entries_[i]->point), set_.entries_[i]});
    }
  }

  // Returns false, and has found nothing, if an exact search is cheaper.
  bool search_graph() {
    const VectorGraph* graph = set_.graph_.get();
    if (graph == nullptr) return false;
    const double share = share_passing_filters();
    const double passing_nodes = share * static_cast<double>(graph->size() - set_.dead_points_);
    if (passing_nodes == 0) return false;
    const double saved_distances = share * static_cast<double>(set_.live_points()) - static_cast<double>(set_.unlinked_.size());
    const double needed = graph->breadth_for(search_.count);
    double breadth = needed * static_cast<double>(graph->size()) / passing_nodes;
    for (; VectorGraph::is_cheaper(breadth, saved_distances); breadth *= 4) {
      double passed = 0;
      for (const auto& [distance, vector] : graph->search({vector_.data()}, static_cast<size_t>(breadth))) {
        const auto& point = static_cast<const Point&>(*vector);
        passed += offer_entries(point, refined(point, distance)) ? 1 : 0;
      }
      if (passed >= needed / 2 && best_.size() >= search_.count) return true;
      best_.clear();
    }
    return false;
  }

  const VectorSet& set_;
  const VectorSearch& search_;
  std::vector<float> vector_;
  const std::vector<uint64_t> filters_;
  double precise_up_to_ = -HUGE_VAL;
  std::vector<Found> best_;  // a heap with the worst on top
};

VectorCandidates VectorSet::search(const VectorSearch& search) const { return Search(*this, search).run(); }

}  // namespace stator::storage
