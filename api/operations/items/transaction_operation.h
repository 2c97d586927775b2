// What TransactGetItems and TransactWriteItems share: up to 100 actions on items of several tables, each item once, done at one
// moment or not at all (docs/develop/transactions.md). Pure.
#pragma once

#include <string>
#include <vector>

#include "api/operation.h"
#include "api/operations/shared/common.h"
#include "api/request_digest.h"

namespace stator::api {

struct TransactionRequest : Request {
  std::vector<RequestPtr> parts;  // one an action, in the request's order
  bool writes = false;            // else it reads
  std::string token;              // ClientRequestToken of one that writes; empty: none
  RequestDigest digest{};         // with a token: of all that a repetition must have in common with the first request
  ReturnConsumedCapacity capacity = ReturnConsumedCapacity::kNone;
};

class Transaction : public BatchOperation {
 public:
  bool is_transaction() const final { return true; }
  const std::vector<RequestPtr>& parts(const Request& request) const final;
  Result<void> check_keys(const Request& request, const std::vector<std::string>& keys,
                          const std::vector<model::TableId>& tables) const final;
  // Any error of a part cancels all. What the parts consumed on their tables counts twice: for the preparation, and for
  // the transaction itself.
  Result<Answer> combine(const Request& request, BatchAnswer parts) const final;

 protected:
  // What a part's error is to the client.
  virtual Error reason(const Request& /*part*/, Error error) const { return error; }
};

// ConsumedCapacity: a list with one entry a table, in the order in which the parts name them.
void write_transaction_capacities(ReturnConsumedCapacity detail, const std::vector<RequestPtr>& parts, const BatchAnswer& answer,
                                  json::Writer& out);

// Of more than 4 MB of items, sent or read.
Failure transaction_too_large();
// Whether an action whose key its table refused for this makes the whole request invalid. Else it is a reason to cancel.
bool refuses_transaction(const Error& of_key);

}  // namespace stator::api
