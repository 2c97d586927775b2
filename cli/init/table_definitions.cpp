// From the properties of AWS::DynamoDB::Table, AWS::DynamoDB::GlobalTable and AWS::Serverless::SimpleTable to CreateTable.
#include "cli/init/table_definitions.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "api/json.h"
#include "api/registry/registry.h"
#include "cli/init/template_functions.h"

namespace stator::cli {
namespace {

using PropertyKind = TemplateNode::Kind;

constexpr std::string_view kSimpleTableType = "AWS::Serverless::SimpleTable";
constexpr std::string_view kGlobalTableType = "AWS::DynamoDB::GlobalTable";
// They name keys, streams, buckets, principals or regions of an AWS account.
constexpr std::array<std::string_view, 10> kIgnoredProperties{"SSESpecification",
                                                              "ResourcePolicy",
                                                              "KinesisStreamSpecification",
                                                              "ContributorInsightsSpecification",
                                                              "ImportSourceSpecification",
                                                              "Replicas",
                                                              "GlobalTableWitnesses",
                                                              "MultiRegionConsistency",
                                                              "WriteProvisionedThroughputSettings",
                                                              "WriteOnDemandThroughputSettings"};

void write_request_value(const TemplateNode& node, std::string_view name, api::json::Writer& out) {
  int64_t number = 0;
  const char* const end = node.text.data() + node.text.size();
  const bool counts = name.ends_with("Units") || name.ends_with("UnitsPerSecond") || name.ends_with("InDays");
  if (node.is(PropertyKind::kMap)) {
    out.begin_object();
    for (size_t i = 0; i < node.names.size(); ++i) write_request_value(node.elements[i], node.names[i], out.key(node.names[i]));
    out.end_object();
  } else if (node.is(PropertyKind::kList)) {
    out.begin_array();
    for (const TemplateNode& element : node.elements) write_request_value(element, name, out);
    out.end_array();
  } else if (node.is(PropertyKind::kNull)) {
    out.null();
  } else if (counts && !node.text.empty() && std::from_chars(node.text.data(), end, number) == std::from_chars_result{end, {}}) {
    out.integer(number);
  } else {
    out.string(node.text);  // the API reads "true" as a boolean
  }
}

TemplateNode map_of(std::initializer_list<std::pair<std::string_view, TemplateNode>> members) {
  TemplateNode map{PropertyKind::kMap};
  for (const auto& [name, value] : members) map.set(name, value);
  return map;
}

TemplateNode literal(std::string text) { return TemplateNode::of_text(std::move(text), 0); }
TemplateNode list_of(TemplateNode element) { return {PropertyKind::kList, 0, {}, {}, {std::move(element)}}; }

// Before functions are resolved: these properties are the ones that refer to other resources.
void remove_ignored(TemplateNode& node, std::vector<std::string>& ignored) {
  for (const std::string_view name : kIgnoredProperties) {
    if (node[name].is(PropertyKind::kNull)) continue;
    node.set(name, {});
    if (std::ranges::find(ignored, name) == ignored.end()) ignored.emplace_back(name);
  }
  for (TemplateNode& element : node.elements) remove_ignored(element, ignored);
}

// SAM's short form has one key, and tags as a map.
void expand_simple_table(TemplateNode& table) {
  const TemplateNode key = table["PrimaryKey"];
  const TemplateNode name = key.is(PropertyKind::kNull) ? literal("id") : key["Name"];
  const std::string& type = key["Type"].text;
  const char* const letter = type == "Number" ? "N" : type == "Binary" ? "B" : "S";
  table.set("PrimaryKey", {});
  table.set("KeySchema", list_of(map_of({{"AttributeName", name}, {"KeyType", literal("HASH")}})));
  table.set("AttributeDefinitions", list_of(map_of({{"AttributeName", name}, {"AttributeType", literal(letter)}})));
  if (table["ProvisionedThroughput"].is(PropertyKind::kNull)) table.set("BillingMode", literal("PAY_PER_REQUEST"));
  const TemplateNode& given = table["Tags"];
  TemplateNode tags{given.names.empty() ? PropertyKind::kNull : PropertyKind::kList};
  for (size_t i = 0; i < given.names.size(); ++i)
    tags.elements.push_back(map_of({{"Key", literal(given.names[i])}, {"Value", given.elements[i]}}));
  table.set("Tags", std::move(tags));
}

// CloudFormation accepts an empty list, and a capacity of 0 on demand, where CreateTable wants the member left out.
void remove_placeholders(TemplateNode& node, bool on_demand) {
  for (const std::string_view name : {"GlobalSecondaryIndexes", "LocalSecondaryIndexes", "NonKeyAttributes", "Tags"}) {
    if (node[name].is(PropertyKind::kList) && node[name].elements.empty()) node.set(name, {});
  }
  const TemplateNode& capacity = node["ProvisionedThroughput"];
  if (on_demand && capacity["ReadCapacityUnits"].text == "0" && capacity["WriteCapacityUnits"].text == "0")
    node.set("ProvisionedThroughput", {});
  for (TemplateNode& element : node.elements) remove_placeholders(element, on_demand);
}

// A global table, which is what the CDK's TableV2 makes, has these settings in each replica. The CDK lists its own region last.
void take_replica_settings(TemplateNode& table) {
  if (!table["Replicas"].is(PropertyKind::kList) || table["Replicas"].elements.empty()) return;
  const TemplateNode replica = table["Replicas"].elements.back();
  for (const std::string_view name : {"Tags", "TableClass", "DeletionProtectionEnabled", "PointInTimeRecoverySpecification"}) {
    if (!replica[name].is(PropertyKind::kNull)) table.set(name, replica[name]);
  }
}

// Moves a property that CreateTable lacks into a request of its own, if it enables something.
std::string take_update(TemplateNode& table, std::string_view property, std::string_view enabled) {
  TemplateNode specification = table[property];
  table.set(property, {});
  // CloudFormation reads YAML 1.1.
  constexpr std::array<std::string_view, 9> kTrue{"true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON"};
  if (std::ranges::find(kTrue, specification[enabled].text) == kTrue.end()) return {};
  specification.set(enabled, literal("true"));
  return request_json(map_of({{"TableName", table["TableName"]}, {property, specification}}));
}

imports::Result<TableDefinition> checked(TableDefinition table) {
  api::json::Parser parser;
  const auto body = parser.parse(request_json(table.request));
  const auto request = body ? api::find_operation("CreateTable")->parse(*body) : api::Failure(body.error());
  if (!request) return imports::problem(table.line, "CreateTable refuses this table: " + request.error().message);
  table.name = (*request)->table_name;
  return table;
}

imports::Result<TableDefinition> table_of_resource(const std::string& id, const TemplateNode& resource,
                                                   TemplateFunctions& functions) {
  TableDefinition table;
  table.line = resource.line;
  TemplateNode properties = resource["Properties"];
  take_replica_settings(properties);
  remove_ignored(properties, table.ignored);
  auto resolved = functions.resolve(properties);
  if (!resolved) return model::Failure(resolved.error());
  auto name = functions.table_name(id);
  if (!name) return model::Failure(name.error());
  TemplateNode& request = table.request = std::move(*resolved);
  request.set("TableName", std::move(*name));
  if (resource["Type"].text == kSimpleTableType) expand_simple_table(request);
  if (resource["Type"].text == kGlobalTableType) request.set("BillingMode", literal("PAY_PER_REQUEST"));
  remove_placeholders(request, request["BillingMode"].text == "PAY_PER_REQUEST");
  if (TemplateNode stream = request["StreamSpecification"]; !stream.is(PropertyKind::kNull)) {
    stream.set("StreamEnabled", literal("true"));
    request.set("StreamSpecification", std::move(stream));
  }
  table.time_to_live = take_update(request, "TimeToLiveSpecification", "Enabled");
  table.recovery = take_update(request, "PointInTimeRecoverySpecification", "PointInTimeRecoveryEnabled");
  return checked(std::move(table));
}

bool is_create_request(const TemplateNode& node) { return node["KeySchema"].is(PropertyKind::kList); }

}  // namespace

std::string request_json(const TemplateNode& request) {
  std::string text;
  api::json::Writer out(text);
  write_request_value(request, {}, out);
  return text;
}

bool defines_tables(const TemplateNode& document) {
  if (document.is(PropertyKind::kList)) return !document.elements.empty() && is_create_request(document.elements[0]);
  const auto is_resource = [](const TemplateNode& node) { return node["Type"].text.find("::") != std::string::npos; };
  return is_create_request(document) || is_create_request(document["Table"]) ||
         std::ranges::any_of(document["Resources"].elements, is_resource);
}

imports::Result<std::vector<TableDefinition>> read_table_definitions(const TemplateNode& document) {
  if (is_create_request(document["Table"]))
    return imports::problem(document.line, "this is an answer of DescribeTable: give the request of CreateTable instead");
  std::vector<TableDefinition> tables;
  const TemplateNode requests = is_create_request(document)        ? list_of(document)
                                : document.is(PropertyKind::kList) ? document
                                                                   : TemplateNode();
  for (const TemplateNode& request : requests.elements) {
    auto table = checked({{}, request.line, request, {}, {}, {}});
    if (!table) return model::Failure(table.error());
    tables.push_back(std::move(*table));
  }
  TemplateFunctions functions(document);
  const TemplateNode& resources = document["Resources"];
  for (size_t i = 0; i < resources.names.size(); ++i) {
    const TemplateNode& resource = resources.elements[i];
    if (resources.names[i].starts_with("Fn::"))
      return imports::problem(resource.line,
                              "cannot resolve " + imports::excerpt(resources.names[i]) + ": write its resources out");
    const std::string& type = resource["Type"].text;
    if (type != "AWS::DynamoDB::Table" && type != kGlobalTableType && type != kSimpleTableType) continue;
    const auto wanted = resource["Condition"].is(PropertyKind::kNull) ? true : functions.holds(resource["Condition"]);
    if (!wanted) return model::Failure(wanted.error());
    if (!*wanted) continue;
    auto table = table_of_resource(resources.names[i], resource, functions);
    if (!table) return model::Failure(table.error());
    tables.push_back(std::move(*table));
  }
  return tables;
}

}  // namespace stator::cli
