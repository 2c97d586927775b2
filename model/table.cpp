// A table's parts: the wire names of its states and modes, and its indexes by name. Pure; any thread.
#include "model/table.h"

#include <algorithm>

namespace stator::model {

Table::Table() = default;
Table::Table(const Table&) = default;
Table::Table(Table&&) noexcept = default;
Table& Table::operator=(const Table&) = default;
Table& Table::operator=(Table&&) noexcept = default;
Table::~Table() = default;

std::string_view table_status_name(TableStatus status) {
  switch (status) {
    case TableStatus::kCreating:
      return "CREATING";
    case TableStatus::kActive:
      return "ACTIVE";
    case TableStatus::kUpdating:
      return "UPDATING";
    case TableStatus::kDeleting:
      return "DELETING";
  }
  STATOR_ASSERT(false, "a TableStatus outside the enum");
  return {};
}

std::string_view billing_mode_name(BillingMode mode) {
  switch (mode) {
    case BillingMode::kProvisioned:
      return "PROVISIONED";
    case BillingMode::kPayPerRequest:
      return "PAY_PER_REQUEST";
  }
  STATOR_ASSERT(false, "a BillingMode outside the enum");
  return {};
}

std::string_view table_class_name(TableClass table_class) {
  switch (table_class) {
    case TableClass::kUnset:  // the service's default
    case TableClass::kStandard:
      return "STANDARD";
    case TableClass::kStandardInfrequentAccess:
      return "STANDARD_INFREQUENT_ACCESS";
  }
  STATOR_ASSERT(false, "a TableClass outside the enum");
  return {};
}

std::string_view projection_type_name(ProjectionType type) {
  switch (type) {
    case ProjectionType::kAll:
      return "ALL";
    case ProjectionType::kKeysOnly:
      return "KEYS_ONLY";
    case ProjectionType::kInclude:
      return "INCLUDE";
  }
  STATOR_ASSERT(false, "a ProjectionType outside the enum");
  return {};
}

std::string_view distance_function_name(DistanceFunction distance) {
  switch (distance) {
    case DistanceFunction::kCosine:
      return "COSINE";
    case DistanceFunction::kDotProduct:
      return "DOT_PRODUCT";
    case DistanceFunction::kEuclidean:
      return "EUCLIDEAN";
  }
  STATOR_ASSERT(false, "a DistanceFunction outside the enum");
  return {};
}

std::vector<KeyAttribute> GlobalIndex::defined_attributes() const {
  std::vector<KeyAttribute> attributes = partition_key;
  const std::vector<KeyAttribute>& others = vector ? vector->filters : sort_key;
  attributes.insert(attributes.end(), others.begin(), others.end());
  return attributes;
}

bool GlobalIndex::defines(std::string_view attribute) const {
  return is_key(attribute) || (vector && std::ranges::count(vector->filters, attribute, &KeyAttribute::name) != 0);
}

bool GlobalIndex::is_key(std::string_view attribute) const {
  const auto named = [&](const KeyAttribute& key) { return key.name == attribute; };
  return std::ranges::any_of(partition_key, named) || std::ranges::any_of(sort_key, named);
}

std::string deleted_table_name(std::string_view name, TableId id) {
  return std::string(name).append("//").append(std::to_string(id.value));
}

std::string journal_table_name(std::string_view table) { return std::string(table).append("//journal"); }

std::string witness_table_name(std::string_view table) { return std::string(table).append("//witness"); }

std::string_view client_name(const Table& table) {
  return std::string_view(table.name).substr(0, table.name.find('/'));
}

const Stream* Table::client_stream() const {
  const auto last = std::find_if(streams.rbegin(), streams.rend(), [](const Stream& stream) { return !stream.own; });
  return last == streams.rend() ? nullptr : &*last;
}

const LocalIndex* Table::find_local(std::string_view index) const {
  const auto at = std::ranges::find(local_indexes, index, &LocalIndex::name);
  return at == local_indexes.end() ? nullptr : &*at;
}

const GlobalIndex* Table::find_global(std::string_view index) const {
  const auto at = std::ranges::find(global_indexes, index, &GlobalIndex::name);
  return at == global_indexes.end() ? nullptr : &*at;
}

const GlobalIndex* Table::find_global(uint16_t number) const {
  const auto at = std::ranges::find(global_indexes, number, &GlobalIndex::number);
  return at == global_indexes.end() ? nullptr : &*at;
}

const GlobalIndex* Table::find_secondary(std::string_view index) const {
  const GlobalIndex* found = find_global(index);
  return found != nullptr && !found->vector ? found : nullptr;
}

const GlobalIndex* Table::find_vector(std::string_view index) const {
  const GlobalIndex* found = find_global(index);
  return found != nullptr && found->vector ? found : nullptr;
}

}  // namespace stator::model
