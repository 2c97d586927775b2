// Checks and copies stored definitions.
#include "api/operations/backups/stored_definition.h"

#include <algorithm>
#include <set>

#include "api/operations/shared/common.h"
#include "api/operations/shared/specifications.h"
#include "api/operations/shared/vector_definition.h"
#include "api/validation.h"
#include "model/limits.h"
#include "model/server_tags.h"
#include "model/table_fields.h"

namespace stator::api {
namespace {

constexpr size_t kStoredTextMax = 2048;          // the longest text in a definition is the name of its encryption key
constexpr uint64_t kStoredUnitsMax = INT64_MAX;  // answers have signed numbers

bool is_stored_text(std::string_view text, size_t length_max = kStoredTextMax) {
  return simdjson::validate_utf8(text) && utf16_length(text) <= length_max;
}

// Tables and indexes have the same rules for their names.
bool is_stored_name(const std::string& name) { return table_name_of(name) == name; }

template <class Units>
bool has_stored_units(const Units& units) {
  return units.read_units <= kStoredUnitsMax && units.write_units <= kStoredUnitsMax;
}

template <class Owner>
bool has_stored_capacity(const Owner& owner) {
  return has_stored_units(owner.throughput) && has_stored_units(owner.on_demand) && has_stored_units(owner.warm);
}

bool is_defined_key(const model::Table& table, const std::vector<model::KeyAttribute>& attributes) {
  std::set<std::string_view> names;
  return std::ranges::all_of(attributes, [&](const model::KeyAttribute& attribute) {
    const auto defined = std::ranges::find(table.attribute_definitions, attribute.name, &model::KeyAttribute::name);
    return defined != table.attribute_definitions.end() && *defined == attribute && names.insert(attribute.name).second;
  });
}

bool has_sound_key(const model::Table& table, const model::LocalIndex& index) {
  return table.key.sort_key && is_defined_key(table, {table.key.partition_key, index.sort_key});
}

bool has_sound_key(const model::Table& table, const model::GlobalIndex& index) {
  return index.partition_key.size() <= model::kIndexKeyAttributesMax && index.sort_key.size() <= model::kIndexKeyAttributesMax &&
         is_defined_key(table, index.defined_attributes()) && (!index.vector || is_stored_text(index.vector->attribute));
}

bool has_sound_indexes(const model::Table& table) {
  std::set<uint16_t> numbers;
  std::set<std::string_view> names;
  const auto sound = [&](const auto& index) {
    const std::vector<std::string>& projected = index.projection.non_key_attributes;
    return index.number != 0 && index.number < table.next_index_number && numbers.insert(index.number).second &&
           is_stored_name(index.name) && names.insert(index.name).second && has_sound_key(table, index) &&
           projected.size() <= model::kProjectedAttributesMax &&
           std::ranges::all_of(projected, [](const std::string& name) { return is_stored_text(name); });
  };
  if (table.next_index_number == 0 || table.local_indexes.size() > model::kLocalIndexesMax ||
      !std::ranges::all_of(table.local_indexes, sound))
    return false;
  names.clear();  // restores of earlier releases could give a global index the name of a local one
  return global_indexes_keep_limits(table) && std::ranges::all_of(table.global_indexes, sound);
}

bool has_sound_attributes(const model::Table& table) {
  constexpr size_t kDefinitionsMax = 1024;  // more than the keys of all indexes can use
  std::vector<model::KeyAttribute> key{table.key.partition_key};
  if (table.key.sort_key) key.push_back(*table.key.sort_key);
  return table.attribute_definitions.size() <= kDefinitionsMax && is_defined_key(table, table.attribute_definitions) &&
         is_defined_key(table, key) &&
         std::ranges::all_of(table.attribute_definitions, [](const auto& attribute) { return is_stored_text(attribute.name); });
}

bool has_sound_settings(const model::Table& table) {
  std::set<std::string_view> keys;
  const auto sound_tag = [&](const auto& tag) {
    return is_stored_text(tag.first, model::kTagKeySizeMax) && is_stored_text(tag.second, model::kTagValueSizeMax) &&
           keys.insert(tag.first).second;
  };
  return table.tags.size() <= model::kTagsMax && std::ranges::all_of(table.tags, sound_tag) && is_stored_text(table.kms_key) &&
         is_stored_text(table.time_to_live.attribute) && has_stored_capacity(table) &&
         std::ranges::all_of(table.global_indexes, has_stored_capacity<model::GlobalIndex>);
}

}  // namespace

Result<void> check_stored_definition(const model::Table& table) {
  const auto damaged = [](std::string_view part) {
    return validation_error("The table's definition is damaged: " + std::string(part));
  };
  if (!is_stored_name(table.name)) return damaged("its name is not valid");
  if (table.uuid.size() > kStoredTextMax || table.uuid.find_first_not_of("0123456789abcdef-") != std::string::npos)
    return damaged("its id is not a UUID");
  if (!has_sound_attributes(table)) return damaged("its key attributes are not valid");
  if (!has_sound_indexes(table)) return damaged("its indexes are not valid");
  if (!has_sound_settings(table)) return damaged("its settings are not valid");
  return {};
}

model::Table recreated_table(const model::Table& stored, model::Stamp now) {
  model::Table table = model::carried_table(stored, model::kRestoreAll);
  if (table.billing_mode == model::BillingMode::kPayPerRequest) table.last_update_to_on_demand = now;
  table.tags = model::without_loader_tags(std::move(table.tags));
  // With the time of the restore, it could not be turned off for an hour.
  table.time_to_live.changed = std::clamp(table.time_to_live.changed, model::Stamp{1}, now);
  if (!table.time_to_live.enabled) table.time_to_live = {};
  table.streams.clear();
  if (const model::Stream* stream = stored.client_stream(); stream != nullptr && stream->on())
    begin_stream(table, stream->view, now);
  return table;
}

}  // namespace stator::api
