// Each operation has its own names for its list and its position.
#include "client/pager.h"

#include <algorithm>
#include <array>

namespace stator::client {
namespace {

struct PageFields {
  std::string_view operation, start, last, list;
};

constexpr std::array<PageFields, 6> kPageFields{{
    {"ListTables", "ExclusiveStartTableName", "LastEvaluatedTableName", "TableNames"},
    {"ListBackups", "ExclusiveStartBackupArn", "LastEvaluatedBackupArn", "BackupSummaries"},
    {"ListStreams", "ExclusiveStartStreamArn", "LastEvaluatedStreamArn", "Streams"},
    {"ListTagsOfResource", "NextToken", "NextToken", "Tags"},
    {"Query", "ExclusiveStartKey", "LastEvaluatedKey", "Items"},
    {"Scan", "ExclusiveStartKey", "LastEvaluatedKey", "Items"},
}};

PageFields page_fields_of(std::string_view operation) {
  const auto* found = std::ranges::find(kPageFields, operation, &PageFields::operation);
  STATOR_ASSERT(found != kPageFields.end(), "the operation has pages");
  return *found;
}

}  // namespace

std::string consistent_read_of(std::string_view table) {
  std::string fields;
  api::json::Writer(fields).key("TableName").string(table).key("ConsistentRead").boolean(true);
  return fields;
}

model::Result<api::json::Value, ServiceError> Pager::next(std::string_view fields) {
  STATOR_ASSERT(!done_, "there is another page");
  const PageFields names = page_fields_of(operation_);
  std::string request;
  api::json::Writer out(request);
  out.begin_object();
  if (!fields.empty()) out.raw(fields);
  if (!position_.empty()) out.key(names.start).raw(position_);
  out.end_object();
  const auto response = client_.call(operation_, request);
  if (!response) return model::Failure(response.error());
  const auto page = parser_.parse(*response);
  // Without this check, any other JSON object, such as that of a proxy, would read as the last page.
  const auto list = page ? api::json::member(*page, names.list) : std::nullopt;
  if (!list || !list->is_array())
    return model::Failure(ServiceError{"UnknownError", "the response is not that of a " + operation_});
  const auto last = api::json::member(*page, names.last);
  position_ = last ? simdjson::minify(*last) : std::string();
  if (position_ == "{}" || position_ == R"("")") position_.clear();
  done_ = position_.empty();
  return *page;
}

}  // namespace stator::client
