// Reads the client's JSON, because a request that fails validation has no parsed form.
#include "net/gateway/request_details.h"

#include <algorithm>
#include <array>

#include "api/json_fields.h"
#include "model/utf8_prefix.h"

namespace stator::net {
namespace {

constexpr size_t kDetailBytesMax = 1024;
constexpr size_t kDetailPathBytesMax = 100;
constexpr size_t kDetailFieldsMax = 16;
constexpr std::array kFieldsWithoutData{"IndexName",           "KeyConditionExpression", "SearchConditionExpression",
                                        "FilterExpression",    "UpdateExpression",       "ConditionExpression",
                                        "ProjectionExpression"};

std::string detail_text(std::string_view given, size_t bytes_max = kDetailBytesMax) {
  std::string text(model::utf8_prefix(given, bytes_max));
  if (!simdjson::validate_utf8(text)) std::ranges::replace_if(text, [](unsigned char byte) { return byte > '~'; }, '?');
  return text.size() < given.size() ? text + "..." : text;
}

void add_detail_fields(const api::json::Value& part, const std::string& path, DetailScope scope, RequestDetails& details) {
  if (!part.is_object()) return;
  const auto add = [&](const char* name) {
    const auto value = api::json::member(part, name);
    if (!value || details.fields.size() > kDetailFieldsMax) return;
    if (details.fields.size() == kDetailFieldsMax) return details.fields.push_back({"...", "further fields are left out"});
    const std::string text = value->is_string() ? std::string(api::json::text_of(*value)) : simdjson::minify(*value);
    details.fields.push_back({detail_text(path, kDetailPathBytesMax) + name, detail_text(text)});
  };
  std::ranges::for_each(kFieldsWithoutData, add);
  if (scope != DetailScope::kAll) return;
  add("ExpressionAttributeNames");
  add("Statement");
}

}  // namespace

RequestDetails read_request_details(std::string_view body, std::string_view message, DetailScope scope) {
  RequestDetails details{detail_text(message), {}, {}};
  if (body.size() > kExplainedBodyBytesMax) return details;
  api::json::Parser parser;
  const auto request = parser.parse(body);
  if (!request || !request->is_object()) return details;
  details.table = detail_text(api::json::text_field(*request, "TableName").value_or(""));
  const auto add_children = [&](const api::json::Value& parent, const std::string& path) {
    for (const auto [name, child] : api::json::object_of(parent))
      add_detail_fields(child, path + std::string(name) + ".", scope, details);
  };
  add_detail_fields(*request, "", scope, details);
  if (const auto tables = api::json::member(*request, "RequestItems"); tables && tables->is_object())
    add_children(*tables, "RequestItems.");
  for (const std::string list : {"TransactItems", "TransactStatements", "Statements"}) {
    size_t number = 0;
    for (const api::json::Value& part : api::json::objects_field(*request, list)) {
      const std::string path = list + "[" + std::to_string(number++) + "].";
      add_detail_fields(part, path, scope, details);
      add_children(part, path);
    }
  }
  return details;
}

}  // namespace stator::net
