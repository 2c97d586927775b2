// Missing members are taken as empty.
#include "client/table_description.h"

#include "api/imports/node.h"
#include "api/json.h"
#include "model/text.h"

namespace stator::client {
namespace {

// An empty node where there is none, since any server may have written the answer.
const imports::Node& described(const imports::Node& object, std::string_view name) {
  static const imports::Node kNone;
  const imports::Node* found = object.find(name);
  return found != nullptr ? *found : kNone;
}

// Of what a description says about an index's keys and projection, where all values are strings or numbers.
void write_index_part(api::json::Writer& json, const imports::Node& node) {
  if (node.is(imports::Node::Kind::kStruct)) {
    json.begin_object();
    for (size_t i = 0; i < node.names.size(); ++i) write_index_part(json.key(node.names[i]), node.elements[i]);
    json.end_object();
  } else if (node.is(imports::Node::Kind::kList)) {
    json.begin_array();
    for (const imports::Node& element : node.elements) write_index_part(json, element);
    json.end_array();
  } else if (node.is(imports::Node::Kind::kNumber)) {
    json.raw(node.text);
  } else {
    json.string(node.text);
  }
}

std::string index_members(const imports::Node& table) {
  std::string members;
  api::json::Writer json(members);
  for (const char* kind : {"LocalSecondaryIndexes", "GlobalSecondaryIndexes", "VectorIndexes"}) {
    if (described(table, kind).elements.empty()) continue;
    json.key(kind).begin_array();
    for (const imports::Node& index : described(table, kind).elements) {
      json.begin_object();
      for (const char* part :
           {"IndexName", "KeySchema", "Projection", "VectorAttribute", "Dimensions", "DistanceFunction", "SearchSchema"}) {
        if (const imports::Node* value = index.find(part)) write_index_part(json.key(part), *value);
      }
      json.end_object();
    }
    json.end_array();
  }
  return members;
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
  for (const imports::Node& index : described(table, "VectorIndexes").elements)
    description.index_keys.push_back(
        {described(described(index, "VectorAttribute"), "AttributeName").text, model::AttributeType::kL});
  for (const char* kind : {"GlobalSecondaryIndexes", "VectorIndexes"}) {
    for (const imports::Node& index : described(table, kind).elements)
      description.index_statuses[described(index, "IndexName").text] = described(index, "IndexStatus").text;
  }
  description.latest_stream = described(table, "LatestStreamArn").text;
  description.stream_enabled = described(described(table, "StreamSpecification"), "StreamEnabled").boolean;
  description.stream_view = described(described(table, "StreamSpecification"), "StreamViewType").text;
  description.item_count = model::to_number<uint64_t>(described(table, "ItemCount").text).value_or(0);
  description.strong = described(table, "MultiRegionConsistency").text == "STRONG";
  for (const imports::Node& replica : described(table, "Replicas").elements)
    description.replicas.push_back(described(replica, "RegionName").text);
  for (const imports::Node& witness : described(table, "GlobalTableWitnesses").elements)
    description.witnesses.push_back(described(witness, "RegionName").text);
  description.identity = described(table, "TableId").text + "@" + described(table, "CreationDateTime").text;
  description.wait_reason =
      described(table, "FailureMessage").text + described(described(table, "RestoreSummary"), "FailureMessage").text;
  description.json = answer;
  return description;
}

DescribedTable describe_table(ClusterApi& client, const std::string& table) {
  std::string body;
  api::json::Writer(body).begin_object().key("TableName").string(table).end_object();
  const auto answer = client.call("DescribeTable", body);
  if (!answer) return model::Failure(answer.error());
  return read_table_description(*answer);
}

DescribedTable await_table(ClusterApi& client, const std::string& table, os::Retry retry,
                           const std::function<bool(const DescribedTable&)>& done) {
  while (true) {
    DescribedTable description = describe_table(client, table);
    if (done(description) || !retry.wait()) return description;
    if (description) client.report_wait(description->wait_reason);
  }
}

}  // namespace stator::client
