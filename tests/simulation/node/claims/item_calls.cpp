// The JSON of requests, and the meaning of responses.
#include "tests/simulation/node/claims/item_calls.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <map>
#include <utility>

#include "api/json.h"
#include "model/text.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated::claims {
namespace {

namespace json = api::json;

std::string string_value(const std::string& text) { return R"({"S":")" + text + R"("})"; }
std::string number_value(int number) { return R"({"N":")" + std::to_string(number) + R"("})"; }
std::string table_field(const ItemName& item) { return R"("TableName":")" + item.table + '"'; }
std::string key_fields(const ItemName& item) { return R"("k":)" + string_value(item.key) + R"(,"s":{"S":"s"})"; }
std::string key_field(const ItemName& item) { return R"("Key":{)" + key_fields(item) + "}"; }
std::string where_key(const ItemName& item) { return " WHERE k = '" + item.key + "' AND s = 's'"; }
std::string padding_of(const Write& write) { return string_value(std::string(write.padding_bytes, 'x')); }

std::string item_field(const Write& write) {
  return R"("Item":{)" + key_fields(write.item) + R"(,"t":{"S":"t"},"v":)" + number_value(write.number) + R"(,"p":)" +
         padding_of(write) + "}";
}

std::string verb_name(const Write& write) {
  if (write.verb == Verb::kPut) return "Put";
  return write.verb == Verb::kUpdate ? "Update" : "Delete";
}

std::string single_json(const Write& write) {
  const std::string table = "{" + table_field(write.item) + ",";
  if (write.verb == Verb::kPut) return table + item_field(write) + "}";
  if (write.verb == Verb::kDelete) return table + key_field(write.item) + "}";
  return table + key_field(write.item) + R"(,"UpdateExpression":"SET l = list_append(if_not_exists(l, :none), :one), t = :t",)" +
         R"("ExpressionAttributeValues":{":none":{"L":[]},":t":{"S":"t"},":one":{"L":[)" + number_value(write.number) + "]}}}";
}

std::string action_json(const Write& write) { return R"({")" + verb_name(write) + R"(":)" + single_json(write) + "}"; }

std::string statement_json(const Write& write) {
  const auto& [table, key] = write.item;
  const std::string number = std::to_string(write.number);
  if (write.verb == Verb::kDelete) return R"({"Statement":"DELETE FROM )" + table + where_key(write.item) + R"("})";
  if (write.verb == Verb::kUpdate) {
    return R"({"Statement":"UPDATE )" + table + " SET l = list_append(if_not_exists(l, []), [" + number + "])" +
           where_key(write.item) + R"("})";
  }
  return R"({"Statement":"INSERT INTO )" + table + " VALUE {'k': '" + key + "', 's': 's', 't': 't', 'v': " + number +
         R"(, 'p': ?}","Parameters":[)" + padding_of(write) + "]}";
}

std::string batch_json(const std::vector<Write>& writes) {
  std::map<std::string, std::vector<std::string>> by_table;
  for (const Write& write : writes) {
    const std::string field = write.verb == Verb::kPut ? item_field(write) : key_field(write.item);
    by_table[write.item.table].push_back(R"({")" + verb_name(write) + R"(Request":{)" + field + "}}");
  }
  const auto table_json = [](const auto& table) { return '"' + table.first + R"(":[)" + model::joined(table.second, ",") + "]"; };
  return R"({"RequestItems":{)" + model::joined(by_table, ",", table_json) + "}}";
}

// The operation and its JSON.
std::pair<std::string_view, std::string> body_of(const WriteCall& call) {
  const std::string token = call.token.empty() ? "" : R"("ClientRequestToken":")" + call.token + R"(",)";
  const Write& first = call.writes.front();
  switch (call.kind) {
    case WriteKind::kSingle:
      return {operation_named(verb_name(first) + "Item")->name(), single_json(first)};
    case WriteKind::kStatement:
      return {"ExecuteStatement", statement_json(first)};
    case WriteKind::kBatch:
      return {"BatchWriteItem", batch_json(call.writes)};
    case WriteKind::kStatementBatch:
      return {"BatchExecuteStatement", R"({"Statements":[)" + model::joined(call.writes, ",", statement_json) + "]}"};
    case WriteKind::kTransaction:
      return {"TransactWriteItems", "{" + token + R"("TransactItems":[)" + model::joined(call.writes, ",", action_json) + "]}"};
    case WriteKind::kStatementTransaction:
      break;
  }
  return {"ExecuteTransaction",
          "{" + token + R"("TransactStatements":[)" + model::joined(call.writes, ",", statement_json) + "]}"};
}

Request with_new_id(std::string_view operation, std::string body) {
  Request request{operation, std::move(body)};
  const std::array id{draw(UINT64_MAX), draw(UINT64_MAX)};
  std::memcpy(request.id.data(), id.data(), request.id.size());
  return request;
}

std::string response_json(const Request& request, const api::Answer& answer) {
  json::Parser parser;
  const api::Operation& operation = *operation_named(request.operation);
  std::string response;
  json::Writer writer(response);
  operation.write_answer(**operation.parse(*parser.parse(request.json)), answer, writer);
  return response;
}

// Finds the item or the key anywhere in a response.
std::optional<json::Value> find_item(const json::Value& value, const std::string& key) {
  if (const auto found = json::member(value, "k")) {
    return json::text_of(*json::member(*found, "S")) == key ? std::optional(value) : std::nullopt;
  }
  for (const json::Value element : json::array_of(value)) {
    if (const auto found = find_item(element, key)) return found;
  }
  for (const auto field : json::object_of(value)) {
    if (const auto found = find_item(field.value, key)) return found;
  }
  return std::nullopt;
}

Attributes attributes_in(const json::Value& item) {
  const auto number_in = [](const json::Value& value) {
    return std::stoi(std::string(json::text_of(*json::member(value, "N"))));
  };
  Attributes attributes;
  attributes.there = true;
  if (const auto value = json::member(item, "v")) attributes.v = number_in(*value);
  if (const auto list = json::member(item, "l")) {
    attributes.n = 0;  // the model's updates also add to a counter
    attributes.l.emplace();
    for (const json::Value element : json::array_of(*json::member(*list, "L"))) attributes.l->push_back(number_in(element));
  }
  return attributes;
}

void require_valid(const Request& request, const api::Error& error) {
  if (error.code == api::ErrorCode::kValidation) throw simulation::Violation(request.json.substr(0, 500) + ": " + error.message);
}

std::vector<Claim> claims_in(const WriteCall& call, const json::Value& response) {
  std::vector<Claim> claims(call.writes.size(), Claim::kMade);
  for (size_t i = 0; i < claims.size(); ++i) {
    if (call.kind == WriteKind::kBatch && find_item(*json::member(response, "UnprocessedItems"), call.writes[i].item.key))
      claims[i] = Claim::kRefused;
    if (call.kind != WriteKind::kStatementBatch) continue;
    if (const auto error = json::member(json::array_of(*json::member(response, "Responses")).at(i).value_unsafe(), "Error"))
      claims[i] = json::text_of(*json::member(*error, "Code")) == "InternalServerError" ? Claim::kUnknown : Claim::kRefused;
  }
  return claims;
}

struct ReadForm {
  std::string_view operation;
  std::string_view variant;
  std::string fields;
};

// Reads of several items name `other` first, so that the item is not in the first partition.
std::array<ReadForm, kReadKinds> read_forms(const ItemName& item, const ItemName& other) {
  const std::string consistent = R"("ConsistentRead":true,)";
  const std::string table = consistent + table_field(item);
  const std::string index = table + R"(,"IndexName":"ByTag","Select":"ALL_ATTRIBUTES")";
  const std::string condition = R"("k = :k","ExpressionAttributeValues":{":k":)" + string_value(item.key) + "}";
  const auto select = [](const ItemName& one) { return R"("Statement":"SELECT * FROM )" + one.table + where_key(one); };
  const auto get = [](const ItemName& one) { return R"({"Get":{)" + table_field(one) + "," + key_field(one) + "}}"; };
  return {{
      {"GetItem", "", table + "," + key_field(item)},
      {"BatchGetItem", "",
       R"("RequestItems":{")" + item.table + R"(":{)" + consistent + R"("Keys":[{)" + key_fields(item) + "}]}}"},
      {"ExecuteStatement", "", consistent + select(item) + '"'},
      {"ExecuteStatement", " with a filter", consistent + select(item) + R"( AND t = 't'")"},
      {"ExecuteStatement", " of a collection",
       consistent + R"("Statement":"SELECT * FROM )" + item.table + " WHERE k = '" + item.key + R"('")"},
      {"BatchExecuteStatement", "", R"("Statements":[{)" + consistent + select(item) + R"("}])"},
      {"ExecuteTransaction", "", R"("TransactStatements":[{)" + select(other) + R"("},{)" + select(item) + R"("}])"},
      {"TransactGetItems", "", R"("TransactItems":[)" + get(item) + "]"},
      {"TransactGetItems", " of two items", R"("TransactItems":[)" + get(other) + "," + get(item) + "]"},
      {"Query", "", table + R"(,"KeyConditionExpression":)" + condition},
      {"Query", " of a local index", index + R"(,"KeyConditionExpression":)" + condition},
      {"Scan", "", table + R"(,"FilterExpression":)" + condition},
      {"Scan", " of a local index", index + R"(,"FilterExpression":)" + condition},
  }};
}

// Whether an item that the response lacks does not exist.
bool is_complete(const std::string& response) {
  constexpr std::array kMarks{R"("LastEvaluatedKey")", R"("NextToken")", R"("Error")", R"("Keys")"};
  return std::ranges::none_of(kMarks, [&](const char* mark) { return response.find(mark) != std::string::npos; });
}

}  // namespace

void create_table(Client& client, const std::string& table, uint32_t write_units) {
  const std::string billing = write_units == 0 ? R"("BillingMode":"PAY_PER_REQUEST")"
                                               : R"("Tags":[{"Key":"stator:throttling","Value":"on"}],
      "ProvisionedThroughput":{"ReadCapacityUnits":40000,"WriteCapacityUnits":)" +
                                                     std::to_string(write_units) + "}";
  const auto created = client.insist("CreateTable", R"({"TableName":")" + table + R"(",)" + billing + R"(,
      "KeySchema":[{"AttributeName":"k","KeyType":"HASH"},{"AttributeName":"s","KeyType":"RANGE"}],
      "AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"},{"AttributeName":"s","AttributeType":"S"},
                              {"AttributeName":"t","AttributeType":"S"}],
      "LocalSecondaryIndexes":[{"IndexName":"ByTag","Projection":{"ProjectionType":"INCLUDE","NonKeyAttributes":["v"]},
          "KeySchema":[{"AttributeName":"k","KeyType":"HASH"},{"AttributeName":"t","KeyType":"RANGE"}]}]})");
  if (!created.ok()) throw simulation::Violation(table + " cannot be created: " + created.error().message);
}

Request request_for(const WriteCall& call) {
  auto [operation, body] = body_of(call);
  return with_new_id(operation, std::move(body));
}

WriteResponse attempt_write(Host& host, const WriteCall& call, Request& request, Nanos timeout) {
  const auto all = [&call](Claim claim) { return std::vector<Claim>(call.writes.size(), claim); };
  request.repeated = ++request.attempt > 1;
  const Host::Attempt attempt = host.ask(request, timeout);
  if (!attempt.sent) return {all(Claim::kRefused), false, "no connection"};
  if (!attempt.result) return {all(Claim::kUnknown), false, "no response"};
  if (attempt.result->ok()) {
    json::Parser parser;
    return {claims_in(call, *parser.parse(response_json(request, **attempt.result))), true, "200"};
  }
  const api::Error& error = attempt.result->error();
  require_valid(request, error);
  const api::ErrorShape& shape = api::error_shape(error.code);
  if (shape.http_status == 500 || error.code == api::ErrorCode::kTransactionInProgress)
    return {all(Claim::kUnknown), false, std::string(shape.name)};
  return {all(Claim::kRefused), !api::is_retriable(error), std::string(shape.name)};
}

WriteResponse write_with_retries(const std::function<Host*()>& next_host, const WriteCall& call, Nanos timeout, size_t attempts) {
  Request request = request_for(call);
  WriteResponse response{std::vector<Claim>(call.writes.size(), Claim::kRefused), false, "no connection"};
  Nanos refused_at = 0;
  for (size_t attempt = 0; attempt < attempts && !response.is_final; ++attempt) {
    if (attempt != 0) sleep(draw_between(0, 100 * kMillisecond));
    Host* host = next_host();
    if (host == nullptr || !host->runs()) continue;
    const bool was_in_doubt = response.claims.front() == Claim::kUnknown;
    response = attempt_write(*host, call, request, timeout);
    response.refused_at = refused_at;
    if (was_in_doubt) response.text += " after an attempt of unknown outcome";
    if (response.claims.front() == Claim::kRefused) refused_at = now();
  }
  return response;
}

std::optional<ItemRead> read_item(Host& host, uint32_t kind, const ItemName& item, const ItemName& other, Nanos timeout) {
  const ReadForm form = read_forms(item, other).at(kind);
  const Request request = with_new_id(form.operation, "{" + form.fields + "}");
  const Host::Attempt attempt = host.ask(request, timeout);
  if (!attempt.result) return std::nullopt;
  if (!attempt.result->ok()) {
    require_valid(request, attempt.result->error());
    return std::nullopt;
  }
  const std::string response = response_json(request, **attempt.result);
  if (!is_complete(response)) return std::nullopt;
  json::Parser parser;
  const auto found = find_item(*parser.parse(response), item.key);
  return ItemRead{std::string(form.operation).append(form.variant), found ? attributes_in(*found) : Attributes()};
}

Attributes attributes_of(const model::Item& item) {
  std::string text;
  json::Writer(text).item(item);
  json::Parser parser;
  return attributes_in(*parser.parse(text));
}

}  // namespace stator::simulated::claims
