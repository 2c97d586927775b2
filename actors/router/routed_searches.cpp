// Vector searches: asks the leaders of an index's partitions, several at a time, and merges their results. It runs on the threads
// that bring the request and the answers.
//
// Every key of the searched range is in exactly one of three states: not asked for, being asked for, or merged. A partition
// answers for all of its part or for none, so splits neither lose an entry nor repeat one.
#include "actors/router/routed_searches.h"

#include <utility>
#include <vector>

#include "api/operations/items/search_vectors.h"
#include "os/mutex.h"

namespace stator::actors {
namespace {

// The partitions that one search asks at a time.
constexpr size_t kSearchCallsMax = 8;
// The results that all searches of a node hold while they wait for further partitions.
constexpr size_t kSearchHeldBytesMax = size_t{64} * 1024 * 1024;

}  // namespace

class RoutedSearches::Search : public std::enable_shared_from_this<Search> {
 public:
  Search(RoutedSearches& all, api::RequestPtr request, net::CallContext context, std::shared_ptr<const model::Table> index,
         model::KeyRange range, net::Done done, bool refreshed)
      : caller_(all.caller_),
        total_bytes_(all.held_bytes_),
        request_(std::move(request)),
        context_(std::move(context)),
        index_(std::move(index)),
        refreshed_(refreshed),
        unasked_{std::move(range)},
        done_(std::move(done)) {}

  // Asks further partitions while there is room, or ends the search.
  void advance() {
    while (true) {
      const RoutesPtr routes = caller_.routes();
      const cluster::TableRoute* route = find_index(routes);
      os::MutexLock lock(mutex_);
      if (ended_) return;
      if (!error_ && route != nullptr && !unasked_.empty() && calls_ < kSearchCallsMax) {
        std::shared_ptr<PartitionCall> call = next_call(*route);
        lock.unlock();
        ask(routes, std::move(call));
        continue;
      }
      if (!error_ && calls_ != 0) return;
      ended_ = true;
      total_bytes_ -= held_bytes_;
      std::optional<api::Result<api::Answer>> result = take_result();
      net::Done done = std::move(done_);
      lock.unlock();
      if (result) return done(std::move(*result));
      // Another index may have the name by now. Nothing that the old one gave may be mixed with its entries.
      return caller_.restart(request_, context_, std::move(done), refreshed_);
    }
  }

 private:
  // Returns null if the index has been deleted.
  const cluster::TableRoute* find_index(const RoutesPtr& routes) const {
    const cluster::TableRoute* route = routes ? routes->map.find(index_->name) : nullptr;
    return route != nullptr && route->table->id == index_->id ? route : nullptr;
  }

  std::shared_ptr<PartitionCall> next_call(const cluster::TableRoute& route) REQUIRES(mutex_) {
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
    auto call = new_call(request_, context_, partition, index_);
    call->part = std::move(part);
    return call;
  }

  void ask(const RoutesPtr& routes, std::shared_ptr<PartitionCall> call) {
    auto done = [self = shared_from_this(),
                 range = std::get<cluster::PagePart>(call->part).range](api::Result<api::Answer> result) {
      self->record(range, std::move(result));
      self->advance();
    };
    caller_.dispatch(routes, std::move(call), std::move(done), nullptr);
  }

  void record(const model::KeyRange& range, api::Result<api::Answer> result) {
    const bool moved = !result.ok() && result.error().code == api::ErrorCode::kNotLeading &&
                       (caller_.reroutes(index_->name, index_->id) || find_index(caller_.routes()) == nullptr);
    const os::MutexLock lock(mutex_);
    --calls_;
    if (ended_ || error_) return;
    if (moved) {
      unasked_.push_back(range);
    } else if (result.ok()) {
      merge(std::get<api::PageAnswer>(std::move(*result)));
    } else {
      error_ = std::move(result.error());
    }
  }

  void merge(api::PageAnswer part) REQUIRES(mutex_) {
    if (best_) {
      api::kSearchVectors.merge(*best_, std::move(part));
    } else {
      best_ = std::move(part);
    }
    if (calls_ == 0 && unasked_.empty()) return;  // the gateway counts complete answers
    const size_t bytes = best_->search.bytes();
    if (bytes <= held_bytes_) return;
    const size_t added = bytes - std::exchange(held_bytes_, bytes);
    if (total_bytes_.fetch_add(added) + added > kSearchHeldBytesMax ||
        (context_.trace && !context_.trace->results().hold(caller_.memory().requests, added)))
      error_ = api::service_unavailable("Too many search results are in memory", 100).error;
  }

  // Returns nothing if the index was deleted before all of the range was searched.
  std::optional<api::Result<api::Answer>> take_result() REQUIRES(mutex_) {
    std::optional<api::PageAnswer> best = std::exchange(best_, std::nullopt);
    if (error_) return api::Result<api::Answer>(api::Failure(*error_));
    if (!unasked_.empty()) return std::nullopt;
    return api::SearchVectors::finish(std::move(*best));
  }

  PartitionCaller& caller_;
  std::atomic<size_t>& total_bytes_;
  const api::RequestPtr request_;
  const net::CallContext context_;
  const std::shared_ptr<const model::Table> index_;  // the table that holds the entries
  const bool refreshed_;                             // as in Router::route()

  os::Mutex mutex_;
  std::vector<model::KeyRange> unasked_ GUARDED_BY(mutex_);
  size_t calls_ GUARDED_BY(mutex_) = 0;  // that wait for their answers
  std::optional<api::PageAnswer> best_ GUARDED_BY(mutex_);
  size_t held_bytes_ GUARDED_BY(mutex_) = 0;  // of its results
  std::optional<api::Error> error_ GUARDED_BY(mutex_);
  bool ended_ GUARDED_BY(mutex_) = false;
  net::Done done_ GUARDED_BY(mutex_);
};

void RoutedSearches::begin(const api::RequestPtr& request, net::CallContext context, std::shared_ptr<const model::Table> index,
                           model::KeyRange range, net::Done done, bool refreshed) {
  std::make_shared<Search>(*this, request, std::move(context), std::move(index), std::move(range), std::move(done), refreshed)
      ->advance();
}

}  // namespace stator::actors
