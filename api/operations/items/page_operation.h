// What Query and Scan share: Select, Limit, filter, projection, start key, and reading a page partition by
// partition.
//
//   range()   which keys, from the request and the table
//   evaluate  one partition's part of the range, until it ends, or Limit items or 1 MB are evaluated (both
//   counted over all
//             partitions of the page, before the filter)
//   merge     the parts, in the order of reading
// Pure.
#pragma once

#include <optional>
#include <string>

#include "api/expressions/condition.h"
#include "api/expressions/key_condition.h"
#include "api/expressions/projection.h"
#include "api/operation.h"
#include "api/operations/shared/common.h"

namespace stator::api {

struct PageRequest : Request {
  std::optional<std::string> index_name;
  bool consistent = false;
  bool one_item = false;    // of a statement that names the whole key: nothing can follow it, and it is read like a get
  bool count_only = false;  // Select=COUNT
  bool all_attributes = false;  // Select=ALL_ATTRIBUTES
  std::optional<uint64_t> limit;
  std::optional<expressions::Condition> filter;
  bool legacy_filter = false;  // the filter is a QueryFilter or ScanFilter
  std::optional<expressions::Projection> projection;
  std::optional<model::Item> start_key;
  ReturnConsumedCapacity capacity = ReturnConsumedCapacity::kNone;

  // Null if the request may read items of any partition key.
  virtual const expressions::KeyCondition* condition_on_keys() const { return nullptr; }
};

class PageReader : public PageOperation {
 public:
  bool consistent(const Request& request) const final;
  Result<const model::GlobalIndex*> global_index(const model::Table& table, const Request& request) const final;
  Result<PageAnswer> evaluate(const model::Table& table, const ItemView& items, const Request& request,
                              const model::KeyRange& range, const PageProgress& before) const final;
  void merge(PageAnswer& page, PageAnswer next) const final;
  void write_answer(const Request& request, const Answer& answer, json::Writer& out) const final;
  // Where the next page goes on; null: there is none.
  const model::Item* last_evaluated_key(const Request& request, const PageAnswer& page) const;

 protected:
  // Whether no key that is asked for can follow `key`, whatever the table holds. A page that stops there is the last one.
  virtual bool ends_at(const Request& /*request*/, const model::Item& /*key*/) const { return false; }
};

// Whether a page ends once it has read so much.
bool is_page_full(const PageRequest& request, const PageProgress& read);

// What a partition's part adds to the capacity that its page reports.
double added_read_units(const PageRequest& request, const PageAnswer& part, PartPosition position);

// Select against ProjectionExpression, AttributesToGet and IndexName.
Result<void> read_select(const json::Value& body, PageRequest& request);
// IndexName, ConsistentRead, Limit, ReturnConsumedCapacity.
void read_page_members(const json::Value& body, PageRequest& request);
// ExclusiveStartKey's values.
Result<void> read_start_key(const json::Value& body, PageRequest& request);
// The legacy filter, whose name `member` is ("QueryFilter"), with ConditionalOperator; AttributesToGet. Never
// beside the expressions that took their places.
Result<void> read_page_filter(const json::Value& body, std::string_view member, PageRequest& request);
Result<void> read_page_attributes(const json::Value& body, PageRequest& request);
// FilterExpression and ProjectionExpression.
Result<void> read_page_expressions(const json::Value& body, expressions::Substitutions& substitutions,
                                   PageRequest& request);

// Paths of the projection and of the filter into key attributes are refused.
Result<void> check_projection_paths(const model::Table& table, const PageRequest& request);
Result<void> check_filter_paths(const model::Table& table, const PageRequest& request);
// What is left of `range` after the start key, whose item key is `start`.
model::KeyRange after_start(model::KeyRange range, const std::string& start, bool forward);
// A range in which there is no key.
model::KeyRange empty_range();

}  // namespace stator::api
