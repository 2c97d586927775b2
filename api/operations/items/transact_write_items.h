// TransactWriteItems: up to 100 puts, updates, deletions and checks of items, all at one moment or none. Source:
// API_TransactWriteItems; the order of its checks was measured (docs/reference/compatibility.md). Pure.
#pragma once

#include "api/operations/items/transaction_operation.h"

namespace stator::api {

struct TransactWriteItemsRequest : TransactionRequest {
  bool collection_metrics = false;  // ReturnItemCollectionMetrics=SIZE
};

class TransactWriteItems final : public Transaction {
 public:
  std::string_view name() const override { return "TransactWriteItems"; }
  const Shape& input() const override;
  void write_answer(const Request& request, const Answer& answer, json::Writer& out) const override;

 protected:
  Result<std::shared_ptr<Request>> read(const json::Value& body) const override;
};

extern const TransactWriteItems kTransactWriteItems;

}  // namespace stator::api
