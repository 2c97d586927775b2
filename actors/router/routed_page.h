// RoutedPage: a page of a Query or Scan. It takes the partitions of its range in order, each as the routes have it by then. After
// the first call, everything runs on its router. Private to the router.
//
// A Scan also reads ahead in the partitions that will probably fit into the page. Such a result is used only if it is complete
// and leaves room in the page, for then it is what a call in its turn would have returned. Otherwise that call is made.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "actors/router/partition_caller.h"

namespace stator::actors {

class RoutedPage final : public RoutedRequest {
 public:
  // `table` holds the items, or the entries of the index. `before` is what earlier steps of its statement have read, or null.
  RoutedPage(PartitionCaller& caller, api::RequestPtr request, const net::CallContext& context,
             std::shared_ptr<const model::Table> table, model::KeyRange range, const api::PageProgress* before, net::Done done,
             bool refreshed);

  // Calls the next partition.
  void read_part(const RoutesPtr& routes, RequestBatch* batch);

 private:
  struct PartAhead {
    model::KeyRange range;
    bool arrived = false;
    std::optional<api::PageAnswer> complete = std::nullopt;
  };
  using Partitions = std::span<const std::shared_ptr<const cluster::Partition>>;

  void add(api::Result<api::Answer> part);
  void add_ahead(size_t place, api::Result<api::Answer> part);
  void append(api::PageAnswer part);
  void advance();
  size_t count_likely_to_fit(Partitions next) const;
  void read_ahead(const RoutesPtr& routes, Partitions next);
  api::PageProgress progress() const;
  const api::PageOperation& operation() const { return static_cast<const api::PageOperation&>(*request_->operation); }

  PartitionCaller& caller_;
  const api::RequestPtr request_;
  const net::CallContext context_;
  const std::shared_ptr<const model::Table> table_;
  const bool refreshed_;  // as in Router::route()
  const bool forward_;
  std::optional<api::PageProgress> before_;
  model::KeyRange rest_;     // still to be read
  model::KeyRange reading_;  // the part of rest_ that the current call reads
  std::optional<api::PageAnswer> answer_;
  const double start_;            // of the range, as a fraction of all hashes
  bool calling_ = false;          // the call for reading_ is in progress
  std::vector<PartAhead> ahead_;  // the nearest is last, and is removed only after it has arrived
};

}  // namespace stator::actors
