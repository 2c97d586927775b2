// RoutedSearches: the vector searches that this node merges, and the bound on the results that they hold. Private to the router.
#pragma once

#include <atomic>
#include <memory>

#include "actors/router/partition_caller.h"

namespace stator::actors {

class RoutedSearches {
 public:
  explicit RoutedSearches(PartitionCaller& caller) : caller_(caller) {}

  // `index` is the table that holds the entries. Any thread.
  void begin(const api::RequestPtr& request, const net::CallContext& context, std::shared_ptr<const model::Table> index,
             model::KeyRange range, net::Done done, bool refreshed);

 private:
  class Search;

  PartitionCaller& caller_;
  // Of the results of unfinished searches, which may outlive this.
  const std::shared_ptr<std::atomic<size_t>> held_bytes_ = std::make_shared<std::atomic<size_t>>(0);
};

}  // namespace stator::actors
