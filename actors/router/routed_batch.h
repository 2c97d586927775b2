// RoutedBatch: a batch that is no transaction. It calls the partitions of its parts at the same time, and routes the parts of a
// partition again if that has split or moved. Each part gets exactly one result. After begin(), only its router changes it.
// Private to the router.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "actors/router/partition_caller.h"

namespace stator::actors {

class RoutedBatch final : public RoutedRequest {
 public:
  RoutedBatch(PartitionCaller& caller, api::RequestPtr request, const net::CallContext& context, bool refreshed);

  // Takes `done` unless it returns an error, in which case nothing was done.
  api::Result<void> begin(net::Done& done, RequestBatch* together);

 private:
  void add(const std::vector<uint32_t>& parts, uint32_t failures, api::Result<api::Answer> arrived);
  const api::BatchOperation& operation() const { return static_cast<const api::BatchOperation&>(*request_->operation); }
  const api::RequestPtr& part(uint32_t i) const { return operation().parts(*request_)[i]; }
  api::Result<void> locate(uint32_t i, const RoutesPtr& routes, bool alone);
  size_t reserve_results(const Routes& routes) const;
  void ask_parts(const RoutesPtr& routes, const std::vector<uint32_t>& parts, uint32_t failures, RequestBatch* together);
  void ask_again(const std::vector<uint32_t>& parts, uint32_t failures);

  PartitionCaller& caller_;
  const api::RequestPtr request_;
  const net::CallContext context_;
  bool refreshed_;  // as in Router::route()
  size_t missing_;  // the number of parts without a result
  // These have an element for each part.
  std::vector<std::string> keys_;
  std::vector<model::TableId> tables_;
  std::vector<std::optional<std::variant<api::ItemAnswer, api::Error>>> results_;
};

}  // namespace stator::actors
