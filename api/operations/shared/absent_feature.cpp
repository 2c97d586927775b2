// AbsentFeature. Pure.
#include "api/operations/shared/absent_feature.h"

#include "api/operations/shared/common.h"
#include "api/operations/shared/static_answer.h"

namespace stator::api {
namespace {

struct AbsentFeatureRequest : Request {
  // A constant, or the refusal. It waits for answer(), so that the request is authorized first.
  Result<std::string_view> answer = std::string_view();
};

}  // namespace

Result<std::shared_ptr<Request>> AbsentFeature::read(const json::Value& body) const {
  auto request = std::make_shared<AbsentFeatureRequest>();
  request->answer = reader_(body);
  const auto name = read_text(body, "GlobalTableName");
  request->table_name = table_name_of(name ? *name : read_text(body, "TableName").value_or("")).value_or("");
  return std::shared_ptr<Request>(std::move(request));
}

Result<Answer> AbsentFeature::answer(const Request& request) const {
  const Result<std::string_view>& text = static_cast<const AbsentFeatureRequest&>(request).answer;
  if (!text) return Failure(text.error());
  return Answer(StaticAnswer{std::string(*text)});
}

void AbsentFeature::write_answer(const Request&, const Answer& answer, json::Writer& out) const {
  write_static_answer(answer, out);
}

Failure invalid_next_token(std::string_view token) {
  return validation_error(std::string("Invalid Request: Provided nextToken is invalid: ").append(token));
}

std::string no_global_table(std::string_view name) {
  return "Global table with name: '" + std::string(name) + "' does not exist.";
}

Failure no_old_global_table(std::string_view name) {
  return global_table_not_found("Global table not found: " + no_global_table(name));
}

Failure old_global_tables_are_closed() {
  return invalid_parameters(
      "DynamoDB global tables version 2017.11.29 is not supported. We recommend using DynamoDB global tables version "
      "2019.11.21, instead of version 2017.11.29 (Legacy).");
}

}  // namespace stator::api
