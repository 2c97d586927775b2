// DynamoDB applies a change of tags in the background, and refuses the next one meanwhile.
#include "cli/copy/table_tags.h"

#include "api/json_fields.h"
#include "client/pager.h"

namespace stator::cli {
namespace {

model::Result<void, ServiceError> change_table_tags(ClusterApi& client, std::string_view operation, const std::string& request) {
  for (RetryPolicy retries(Retries::kAll);;) {
    const auto response = client.call(operation, request);
    if (response) return {};
    const ServiceError& error = response.error();
    const bool busy = error.type == "ResourceInUseException" || error.type == "LimitExceededException";
    if (!busy || !retries.wait(ErrorKind::kRejected, error.message)) return model::Failure(error);
  }
}

}  // namespace

model::Result<TableTags, ServiceError> list_tags(ClusterApi& client, const std::string& arn) {
  TableTags tags;
  std::string fields;
  api::json::Writer(fields).key("ResourceArn").string(arn);
  for (Pager pager(client, "ListTagsOfResource"); !pager.done();) {
    const auto page = pager.next(fields);
    if (!page && page.error().type == "UnknownOperationException") break;
    if (!page) return model::Failure(page.error());
    for (const api::json::Value& tag : api::json::objects_field(*page, "Tags"))
      tags[api::json::text_field(tag, "Key").value_or("")] = api::json::text_field(tag, "Value").value_or("");
  }
  return tags;
}

model::Result<void, ServiceError> add_tags(ClusterApi& client, const std::string& arn, const TableTags& tags) {
  if (tags.empty()) return {};
  std::string request;
  api::json::Writer out(request);
  out.begin_object().key("ResourceArn").string(arn).key("Tags").begin_array();
  for (const auto& [key, value] : tags) out.begin_object().key("Key").string(key).key("Value").string(value).end_object();
  out.end_array().end_object();
  return change_table_tags(client, "TagResource", request);
}

model::Result<void, ServiceError> remove_tag(ClusterApi& client, const std::string& arn, const std::string& key) {
  std::string request;
  api::json::Writer out(request);
  out.begin_object().key("ResourceArn").string(arn).key("TagKeys").begin_array().string(key).end_array().end_object();
  return change_table_tags(client, "UntagResource", request);
}

}  // namespace stator::cli
