// CreateTable, then DescribeTable until it is ACTIVE.
#include "cli/data/new_table.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "api/imports/node.h"
#include "api/json.h"
#include "cli/data/retry_policy.h"

namespace stator::cli {
namespace {

// An empty node where there is none, since any server may have written the answer.
const imports::Node& described(const imports::Node& object, std::string_view name) {
  static const imports::Node kNone;
  const imports::Node* found = object.find(name);
  return found != nullptr ? *found : kNone;
}

// Of what a description says about an index's keys and projection, where all values are strings.
void write_index_part(api::json::Writer& json, const imports::Node& node) {
  if (node.is(imports::Node::Kind::kStruct)) {
    json.begin_object();
    for (size_t i = 0; i < node.names.size(); ++i) write_index_part(json.key(node.names[i]), node.elements[i]);
    json.end_object();
  } else if (node.is(imports::Node::Kind::kList)) {
    json.begin_array();
    for (const imports::Node& element : node.elements) write_index_part(json, element);
    json.end_array();
  } else {
    json.string(node.text);
  }
}

std::string index_members(const imports::Node& table) {
  std::string object;
  api::json::Writer json(object);
  json.begin_object();
  for (const char* kind : {"LocalSecondaryIndexes", "GlobalSecondaryIndexes"}) {
    if (described(table, kind).elements.empty()) continue;
    json.key(kind).begin_array();
    for (const imports::Node& index : described(table, kind).elements) {
      json.begin_object();
      for (const char* part : {"IndexName", "KeySchema", "Projection"}) write_index_part(json.key(part), described(index, part));
      json.end_object();
    }
    json.end_array();
  }
  json.end_object();
  return object.substr(1, object.size() - 2);
}

std::string create_table_request(const std::string& table, const TableDescription& description) {
  const std::vector<imports::KeyColumn>& keys = description.keys;
  std::vector<imports::KeyColumn> defined = keys;
  defined.insert(defined.end(), description.index_keys.begin(), description.index_keys.end());
  std::string request;
  api::json::Writer json(request);
  json.begin_object().key("TableName").string(table).key("BillingMode").string("PAY_PER_REQUEST");
  json.key("AttributeDefinitions").begin_array();
  for (const imports::KeyColumn& key : defined)
    json.begin_object()
        .key("AttributeName")
        .string(key.name)
        .key("AttributeType")
        .string(model::type_name(key.type))
        .end_object();
  json.end_array().key("KeySchema").begin_array();
  for (const imports::KeyColumn& key : keys)
    json.begin_object()
        .key("AttributeName")
        .string(key.name)
        .key("KeyType")
        .string(&key == &keys[0] ? "HASH" : "RANGE")
        .end_object();
  json.end_array();
  if (!description.indexes.empty()) json.raw(description.indexes);
  json.end_object();
  return request;
}

model::Result<void, std::string> wait_for_new_table(ServiceClient& client, const std::string& table,
                                                    const std::vector<imports::KeyColumn>& keys) {
  using Clock = std::chrono::steady_clock;
  // The real service takes some seconds.
  std::string named;
  api::json::Writer(named).begin_object().key("TableName").string(table).end_object();
  const auto deadline = Clock::now() + std::chrono::minutes(2);
  while (Clock::now() < deadline) {
    const auto answer = client.call("DescribeTable", named);
    const TableDescription found = answer ? read_table_description(*answer) : TableDescription();
    if (found.status == "ACTIVE") {
      const auto same = [](const auto& a, const auto& b) { return a.name == b.name && a.type == b.type; };
      if (std::ranges::equal(found.keys, keys, same)) return {};
      return model::Failure("a table '" + table + "' with another key has just been created");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
  return model::Failure(std::string("the table was created, and is not ready after 2 minutes"));
}

}  // namespace

TableDescription read_table_description(const std::string& answer) {
  const auto body = imports::NodeReader(answer, imports::Syntax::kJson).read();
  if (!body) return {};
  const imports::Node& table = described(*body, "Table");
  TableDescription description;
  description.status = described(table, "TableStatus").text;
  description.indexes = index_members(table);
  for (const imports::Node& definition : described(table, "AttributeDefinitions").elements) {
    imports::KeyColumn column{described(definition, "AttributeName").text, model::AttributeType::kS};
    model::parse_type_name(described(definition, "AttributeType").text, column.type);
    std::string role;
    for (const imports::Node& element : described(table, "KeySchema").elements) {
      if (described(element, "AttributeName").text == column.name) role = described(element, "KeyType").text;
    }
    auto& keys = role.empty() ? description.index_keys : description.keys;
    keys.insert(role == "HASH" ? keys.begin() : keys.end(), std::move(column));
  }
  return description;
}

model::Result<void, std::string> create_table(ServiceClient& client, const std::string& table,
                                              const std::vector<imports::KeyColumn>& keys) {
  const auto answer = client.call("CreateTable", create_table_request(table, {keys, {}, {}, {}}));
  if (!answer) return model::Failure(error_text(answer.error()));
  return wait_for_new_table(client, table, keys);
}

model::Result<void, std::string> create_missing_table(ServiceClient& client, const std::string& table,
                                                      const TableDescription& description) {
  const std::string request = create_table_request(table, description);
  RetryPolicy retries;
  for (int failures = 1;; ++failures) {
    const auto answer = client.call("CreateTable", request);
    // An attempt that failed may have created it.
    if (answer || answer.error().type == "ResourceInUseException") return wait_for_new_table(client, table, description.keys);
    const std::string why = error_text(answer.error());
    if (!is_transient(client.last_status(), answer.error()) || !retries.back_off(failures, why)) return model::Failure(why);
  }
}

}  // namespace stator::cli
