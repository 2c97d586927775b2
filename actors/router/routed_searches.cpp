// Vector searches: asks the leaders of an index's partitions, several at a time, and merges their results.
//
// Every key of the searched range is in exactly one of three states: not asked for, being asked for, or merged. A partition
// answers for all of its part or for none, so splits neither lose an entry nor repeat one.
#include "actors/router/routed_searches.h"

#include <utility>
#include <vector>

#include "api/operations/items/search_vectors.h"

namespace stator::actors {
namespace {

// The partitions that one search asks at a time.
constexpr size_t kSearchCallsMax = 8;
// The results that all searches of a node hold while they wait for further partitions.
constexpr size_t kSearchHeldBytesMax = size_t{64} * 1024 * 1024;

}  // namespace

class RoutedSearches::Search final : public RoutedRequest {
 public:
  Search(RoutedSearches& all, api::RequestPtr request, const net::CallContext& context, std::shared_ptr<const model::Table> index,
         model::KeyRange range, bool refreshed)
      : RoutedRequest(all.caller_.next_router(), context.trace != nullptr, Kind::kRead),
        caller_(all.caller_),
        total_bytes_(all.held_bytes_),
        request_(std::move(request)),
        context_(without_batch(context)),
        index_(std::move(index)),
        refreshed_(refreshed),
        unasked_{std::move(range)} {}
  ~Search() override { *total_bytes_ -= held_bytes_; }
  Search(const Search&) = delete;
  Search& operator=(const Search&) = delete;

  // Asks further partitions while there is room, or ends the search.
  void advance() {
    const RoutesPtr routes = caller_.routes();
    const cluster::TableRoute* route = find_index(routes);
    while (!error_ && route != nullptr && !unasked_.empty() && calls_ < kSearchCallsMax) ask_next(routes, *route);
    if (!error_ && calls_ != 0) return;
    *total_bytes_ -= std::exchange(held_bytes_, 0);
    std::optional<api::PageAnswer> best = std::exchange(best_, std::nullopt);
    if (error_) return finish(api::Failure(*error_));
    if (unasked_.empty()) return finish(api::SearchVectors::finish(std::move(*best)));
    // Another index may have the name by now. Nothing that the old one gave may be mixed with its entries.
    caller_.restart(request_, context_, take_done(), refreshed_);
  }

 private:
  // Returns null if the index has been deleted.
  const cluster::TableRoute* find_index(const RoutesPtr& routes) const {
    const cluster::TableRoute* route = routes ? routes->map.find(index_->name) : nullptr;
    return route != nullptr && route->table->id == index_->id ? route : nullptr;
  }

  void ask_next(const RoutesPtr& routes, const cluster::TableRoute& route) {
    model::KeyRange& rest = unasked_.back();
    const cluster::Partition& partition = route.at(rest.from);
    cluster::PagePart part;
    part.range = model::intersect(rest, partition.range).value_or(rest);
    if (part.range.to == rest.to) {
      unasked_.pop_back();
    } else {
      rest.from = part.range.to;
    }
    ++calls_;
    auto done = then([this, range = part.range](api::Result<api::Answer> result) { record(range, std::move(result)); });
    auto call = new_call(request_, context_, partition, index_);
    call->part = std::move(part);
    caller_.dispatch(routes, std::move(call), std::move(done), nullptr);
  }

  void record(const model::KeyRange& range, api::Result<api::Answer> result) {
    --calls_;
    if (is_finished()) return;
    if (result.ok()) {
      merge(std::get<api::PageAnswer>(std::move(*result)));
    } else if (result.error().code == api::ErrorCode::kNotLeading &&
               (caller_.reroutes(index_->name, index_->id) || find_index(caller_.routes()) == nullptr)) {
      unasked_.push_back(range);
    } else {
      error_ = std::move(result.error());
    }
    advance();
  }

  void merge(api::PageAnswer part) {
    if (best_) {
      api::kSearchVectors.merge(*best_, std::move(part));
    } else {
      best_ = std::move(part);
    }
    if (calls_ == 0 && unasked_.empty()) return;  // the gateway counts complete answers
    const size_t bytes = best_->search.bytes();
    if (bytes <= held_bytes_) return;
    const size_t added = bytes - std::exchange(held_bytes_, bytes);
    if (total_bytes_->fetch_add(added) + added > kSearchHeldBytesMax ||
        (context_.trace && !context_.trace->results().hold(caller_.memory().requests, added)))
      error_ = api::service_unavailable("Too many search results are in memory", 100).error;
  }

  PartitionCaller& caller_;
  const std::shared_ptr<std::atomic<size_t>> total_bytes_;
  const api::RequestPtr request_;
  const net::CallContext context_;
  const std::shared_ptr<const model::Table> index_;  // the table that holds the entries
  const bool refreshed_;                             // as in Router::route()

  std::vector<model::KeyRange> unasked_;
  size_t calls_ = 0;  // that wait for their answers
  std::optional<api::PageAnswer> best_;
  size_t held_bytes_ = 0;  // of its results
  std::optional<api::Error> error_;
};

void RoutedSearches::begin(const api::RequestPtr& request, const net::CallContext& context,
                           std::shared_ptr<const model::Table> index, model::KeyRange range, net::Done done, bool refreshed) {
  const auto search = std::make_shared<Search>(*this, request, context, std::move(index), std::move(range), refreshed);
  search->accept(std::move(done));
  search->start([&search = *search] { search.advance(); }, batch_of(context));
}

}  // namespace stator::actors
