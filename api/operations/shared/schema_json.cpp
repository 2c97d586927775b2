// Keys, projections and limits in the API's JSON.
#include "api/operations/shared/schema_json.h"

#include <string>

#include "api/operations/shared/table_description.h"

namespace stator::api {
namespace {

void write_projection(const model::Projection& projection, json::Writer& out) {
  out.key("Projection").begin_object().key("ProjectionType").string(model::projection_type_name(projection.type));
  if (!projection.non_key_attributes.empty()) {
    out.key("NonKeyAttributes").begin_array();
    for (const std::string& name : projection.non_key_attributes) out.string(name);
    out.end_array();
  }
  out.end_object();
}

}  // namespace

void write_attribute_definitions(const std::vector<model::KeyAttribute>& attributes, json::Writer& out) {
  out.key("AttributeDefinitions").begin_array();
  for (const model::KeyAttribute& attribute : attributes) {
    out.begin_object().key("AttributeName").string(attribute.name);
    out.key("AttributeType").string(model::type_name(attribute.type)).end_object();
  }
  out.end_array();
}

void write_key_schema(const std::vector<model::KeyAttribute>& partition, const std::vector<model::KeyAttribute>& sort,
                      json::Writer& out) {
  out.key("KeySchema").begin_array();
  for (const auto& key : partition)
    out.begin_object().key("AttributeName").string(key.name).key("KeyType").string("HASH").end_object();
  for (const auto& key : sort)
    out.begin_object().key("AttributeName").string(key.name).key("KeyType").string("RANGE").end_object();
  out.end_array();
}

void write_key_schema(const model::KeySchema& key, json::Writer& out) {
  std::vector<model::KeyAttribute> sort;
  if (key.sort_key) sort.push_back(*key.sort_key);
  write_key_schema({key.partition_key}, sort, out);
}

void write_on_demand(const model::OnDemandLimits& limits, json::Writer& out) {
  static_assert(static_cast<int64_t>(kRemovedLimit) == -1, "clients see a removed limit as -1");
  if (limits == model::OnDemandLimits{}) return;
  out.key("OnDemandThroughput").begin_object();
  if (limits.read_units != 0) out.key("MaxReadRequestUnits").integer(limits.read_units);
  if (limits.write_units != 0) out.key("MaxWriteRequestUnits").integer(limits.write_units);
  out.end_object();
}

void write_index_schema(const model::Table& table, const model::LocalIndex& index, json::Writer& out) {
  out.key("IndexName").string(index.name);
  write_key_schema({table.key.partition_key}, {index.sort_key}, out);
  write_projection(index.projection, out);
}

void write_index_schema(const model::GlobalIndex& index, json::Writer& out) {
  out.key("IndexName").string(index.name);
  write_key_schema(index.partition_key, index.sort_key, out);
  write_projection(index.projection, out);
}

}  // namespace stator::api
