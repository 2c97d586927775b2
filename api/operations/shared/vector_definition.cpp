// The rules for definitions of vector indexes. The messages are those that ExtendDB measured on the service in August 2026,
// except the one for a repeated attribute.
#include "api/operations/shared/vector_definition.h"

#include <algorithm>
#include <string>
#include <utility>

#include "api/operations/shared/common.h"
#include "model/index_kinds.h"
#include "model/limits.h"

namespace stator::api {
namespace {

Result<void> check_search_schema_counts(std::span<const KeyElement> schema) {
  for (const bool hash : {true, false}) {
    const auto count = std::ranges::count(schema, hash, &KeyElement::hash);
    const uint32_t count_max = hash ? 1 : model::kInlineFiltersMax;
    if (count > count_max)
      return invalid_parameters("Value '" + std::to_string(count) +
                                "' at 'SearchSchema' failed to satisfy constraint: Member must have " +
                                (hash ? "HASH" : "INLINE_FILTER") + " count less than or equal to " + std::to_string(count_max));
  }
  return {};
}

Failure conflicting_vector_attribute(const std::string& attribute, std::string_view rule) {
  return invalid_parameters("Conflicting attribute definition for '" + attribute + "'. " + std::string(rule));
}

}  // namespace

std::vector<KeyElement> read_search_schema(const json::Value& index) {
  std::vector<KeyElement> schema;
  if (const auto list = json::member(index, "SearchSchema")) {
    for (const auto element : json::array_of(*list))
      schema.push_back(
          {std::string(*read_text(element, "AttributeName")), read_text(element, "SearchSchemaElementType") == "HASH"});
  }
  return schema;
}

Result<model::VectorSpec> read_vector_spec(const json::Value& index) {
  const int64_t dimensions = *read_integer(index, "Dimensions");
  if (dimensions < 1 || dimensions > model::kVectorDimensionsMax)
    return invalid_parameters("Number of dimensions must be between 1 and " + std::to_string(model::kVectorDimensionsMax) +
                              " inclusive.");
  model::VectorSpec spec;
  spec.attribute = *read_text(*json::member(index, "VectorAttribute"), "AttributeName");
  spec.dimensions = static_cast<uint32_t>(dimensions);
  using enum model::DistanceFunction;
  for (const auto distance : {kCosine, kDotProduct, kEuclidean}) {
    if (read_text(index, "DistanceFunction") == model::distance_function_name(distance)) spec.distance = distance;
  }
  return spec;
}

Result<model::GlobalIndex> read_vector_index(const json::Value& index, std::span<const model::KeyAttribute> definitions) {
  const std::vector<KeyElement> schema = read_search_schema(index);
  if (auto done = check_search_schema_counts(schema); !done) return Failure(done.error());
  auto spec = read_vector_spec(index);
  if (!spec) return Failure(std::move(spec).error());
  if (std::ranges::count(definitions, spec->attribute, &model::KeyAttribute::name) != 0)
    return conflicting_vector_attribute(spec->attribute,
                                        "An attribute cannot be defined in AttributeDefinitions when used as a VectorAttribute.");
  model::GlobalIndex result;
  result.name = *read_text(index, "IndexName");
  result.vector = std::move(*spec);
  for (const KeyElement& element : schema) {
    const auto defined = std::ranges::find(definitions, element.name, &model::KeyAttribute::name);
    if (defined == definitions.end())
      return invalid_parameters("One element in SearchSchema is not defined in attribute definitions");
    if (result.defines(element.name)) return invalid_parameters("Duplicate attribute in SearchSchema: " + element.name);
    (element.hash ? result.partition_key : result.vector->filters).push_back(*defined);
  }
  auto projection = read_index_projection(index);
  if (!projection) return Failure(std::move(projection).error());
  result.projection = std::move(*projection);
  return result;
}

Result<std::vector<model::GlobalIndex>> read_vector_indexes(const json::Value& body,
                                                            std::span<const model::KeyAttribute> definitions) {
  std::vector<model::GlobalIndex> indexes;
  const auto list = json::member(body, "VectorIndexes");
  if (!list) return indexes;
  for (const auto element : json::array_of(*list)) {
    if (indexes.size() == model::kVectorIndexesMax)
      return invalid_parameters("VectorIndex count exceeds the per-table limit of " + std::to_string(model::kVectorIndexesMax));
    auto index = read_vector_index(element, definitions);
    if (!index) return Failure(std::move(index).error());
    indexes.push_back(std::move(*index));
  }
  return indexes;
}

Result<void> add_vector_indexes(std::vector<model::GlobalIndex> indexes, model::Table& table) {
  for (model::GlobalIndex& index : indexes) {
    if (table.find_local(index.name) != nullptr || table.find_global(index.name) != nullptr)
      return invalid_parameters("Duplicate index name: " + index.name);
    for (const model::GlobalIndex& other : model::vector_indexes(table)) {
      if (other.vector->attribute == index.vector->attribute && other.vector->dimensions != index.vector->dimensions)
        return conflicting_vector_attribute(index.vector->attribute,
                                            "All VectorIndexes on the same vector attribute must use the same dimensions.");
    }
    if (index.number == 0) index.number = table.next_index_number++;
    table.global_indexes.push_back(std::move(index));
  }
  return check_vector_billing(table);
}

Result<void> check_vector_billing(const model::Table& table) {
  if (table.billing_mode == model::BillingMode::kPayPerRequest || !model::has_vector_indexes(table)) return {};
  return invalid_parameters("Vector indexes are only supported for PAY_PER_REQUEST tables");
}

bool global_indexes_keep_limits(const model::Table& table) {
  const auto keyed = [](const model::GlobalIndex& index) { return !index.partition_key.empty(); };
  // An entry has one value under the vector attribute's name.
  const auto distinct = [&](const model::GlobalIndex& index) { return !is_key_attribute(table, index.vector->attribute); };
  return std::ranges::distance(model::secondary_indexes(table)) <= model::kGlobalIndexesMax &&
         std::ranges::distance(model::vector_indexes(table)) <= model::kVectorIndexesMax &&
         std::ranges::all_of(model::secondary_indexes(table), keyed) &&
         std::ranges::all_of(model::vector_indexes(table), distinct) && check_vector_billing(table).ok();
}

}  // namespace stator::api
