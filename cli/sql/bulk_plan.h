// BulkPlan: the requests for `stator sql --all`. They are those of DynamoDB's classic API, because some endpoints lack PartiQL,
// and because a key, unlike a NextToken, is a position that never expires. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/expressions/condition.h"
#include "api/imports/item_source.h"
#include "api/partiql/statement.h"
#include "model/result.h"

namespace stator::cli {

// The error is a sentence for the user.
template <typename T = void>
using BulkResult = model::Result<T, std::string>;

// Requests are JSON without its braces.
struct BulkPlan {
  std::string table;
  std::vector<std::string> keys;  // the partition key is first
  std::optional<expressions::Condition> where;
  bool scans = true;               // false if the WHERE gives the partition key, so that the reads are Queries
  std::vector<std::string> reads;  // return each item at most once, with the attributes of its key and of `where`
  bool deletes = false;
  std::string write;          // lacks only the key. Its condition is that the item exists and meets `where`
  bool is_repeatable = true;  // a second write leaves an item as the first did

  // Returns the key as JSON, or nothing if the item does not match.
  std::optional<std::string> key_if_matching(const model::Item& item) const;
};

// Accepts one UPDATE or DELETE.
BulkResult<partiql::Statement> parse_bulk_statement(const std::string& text);

// REQUIRES: `keys` are those of the table, and not empty.
BulkResult<BulkPlan> plan_bulk_statement(const partiql::Statement& statement, const std::vector<imports::KeyColumn>& keys);

}  // namespace stator::cli
