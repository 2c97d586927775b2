// Keys, projections and limits in the API's JSON.
#include "api/operations/shared/schema_json.h"

#include <string>

#include "api/operations/shared/table_description.h"
#include "model/index_kinds.h"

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

void write_vector_schema(const model::GlobalIndex& index, json::Writer& out) {
  out.key("VectorAttribute").begin_object().key("AttributeName").string(index.vector->attribute).end_object();
  out.key("Dimensions").integer(index.vector->dimensions);
  out.key("DistanceFunction").string(model::distance_function_name(index.vector->distance));
  const std::vector<model::KeyAttribute> attributes = index.defined_attributes();
  if (attributes.empty()) return;
  out.key("SearchSchema").begin_array();
  for (const model::KeyAttribute& attribute : attributes) {
    out.begin_object().key("AttributeName").string(attribute.name);
    out.key("SearchSchemaElementType").string(index.is_key(attribute.name) ? "HASH" : "INLINE_FILTER").end_object();
  }
  out.end_array();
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
  if (index.vector) {
    write_vector_schema(index, out);
  } else {
    write_key_schema(index.partition_key, index.sort_key, out);
  }
  write_projection(index.projection, out);
}

void write_global_indexes(const model::Table& table, json::Writer& out,
                          const std::function<void(const model::GlobalIndex&)>& write_more) {
  const auto write_list = [&](std::string_view member, auto indexes) {
    if (indexes.empty()) return;
    out.key(member).begin_array();
    for (const model::GlobalIndex& index : indexes) {
      write_index_schema(index, out.begin_object());
      write_more(index);
      out.end_object();
    }
    out.end_array();
  };
  write_list("GlobalSecondaryIndexes", model::secondary_indexes(table));
  write_list("VectorIndexes", model::vector_indexes(table));
}

}  // namespace stator::api
