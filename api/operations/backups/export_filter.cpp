// A Query or a Scan that never runs. Pure.
#include "api/operations/backups/export_filter.h"

#include "api/item_reader.h"
#include "api/json_edit.h"
#include "api/operations/items/query.h"
#include "api/operations/items/scan.h"

namespace stator::api {

Result<ExportFilter> ExportFilter::parse(std::string_view table, std::string_view specification) {
  if (!specification.starts_with('{') || !specification.ends_with('}'))
    return validation_error("Invalid Request: Invalid FilterSpecification: The specification is not an object");
  const std::string_view members = json::members_of(specification);
  if (members.empty())
    return validation_error("Invalid Request: Invalid FilterSpecification: The specification can not be empty");
  std::string text;
  json::Writer(text).begin_object().key("TableName").string(table).raw(members).end_object();
  json::Parser parser;
  const auto body = parser.parse(text);
  if (!body) return Failure(body.error());
  const Operation& operation = json::member(*body, "KeyConditionExpression") ? static_cast<const Operation&>(kQuery)
                                                                             : static_cast<const Operation&>(kScan);
  auto request = operation.parse(*body);
  if (!request) return Failure(std::move(request).error());
  return ExportFilter(std::move(*request));
}

Result<void> ExportFilter::resolve(const model::Table& table) {
  auto range = static_cast<const PageReader&>(*request_->operation).range(table, *request_);
  if (!range) return Failure(std::move(range).error());
  key_ = table.key;
  range_ = std::move(*range);
  return {};
}

bool ExportFilter::matches(std::string_view item) {
  const auto body = parser_.parse(item);
  const auto read = body ? read_item(*body) : Result<model::Item>(Failure(body.error()));
  if (!read) return true;  // rather too much than too little
  const auto key = model::item_key(key_, *read);
  return (!key || range_.contains(*key)) && (!expressions().filter || expressions().filter->matches(*read));
}

std::string ExportFilter::project(std::string_view item) {
  if (!expressions().projection) return std::string(item);
  const auto body = parser_.parse(item);
  const auto read = body ? read_item(*body) : Result<model::Item>(Failure(body.error()));
  if (!read) return std::string(item);
  std::string text;
  json::Writer(text).item(expressions().projection->apply(*read));
  return text;
}

}  // namespace stator::api
