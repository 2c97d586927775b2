// Tags, and the ARNs of what has tags: how the requests of CreateTable, TagResource and UntagResource give them, with the
// service's own checks and texts. Pure.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/error.h"
#include "api/json.h"
#include "api/operation.h"
#include "model/table.h"

namespace stator::api {

using Tags = std::vector<std::pair<std::string, std::string>>;

// A request on what an ARN names: a table or a stream.
struct ResourceRequest : Request {
  std::string arn;
  std::string label;  // of the stream; empty: the table itself
};
// ResourceArn into `arn`, `table_name` and `label`.
Result<void> read_resource(const json::Value& body, ResourceRequest& request);
Result<Tags> find_tags(const TableView& tables, const ResourceRequest& request);
// The response of ListTagsOfResource, which is also how a stream's tags are stored.
std::string tag_list_json(const Tags& tags);
// Group 0's part of TagResource and UntagResource: the resource that `request` names, with its tags as `change` leaves them.
// Proposes nothing where they are as they were.
Evaluation change_tags(const TableView& tables, const ResourceRequest& request,
                       const std::function<Result<void>(Tags&)>& change);

// A list of tags, each key once.
Result<Tags> read_tags(const json::Value& list);
// A list of keys to be removed.
Result<std::vector<std::string>> read_tag_keys(const json::Value& list);
// "Number of Tags exceed the current limit ...".
Failure too_many_tags();

inline void write_empty_response(const Request&, const Answer&, json::Writer&) {}  // as the service does for tags

}  // namespace stator::api
