// Overrides of a restore, and the table that it makes. Pure.
#include "api/operations/backups/restored_table.h"

#include <algorithm>

#include "api/operations/shared/archive_record.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/encryption_keys.h"
#include "api/operations/shared/specifications.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/shared/vector_definition.h"
#include "model/index_kinds.h"
#include "model/table_fields.h"

namespace stator::api {
namespace {

Result<std::optional<std::vector<RestoredIndex>>> read_indexes(const json::Value& body, std::string_view member) {
  const auto list = json::member(body, member);
  if (!list) return std::optional<std::vector<RestoredIndex>>();
  std::vector<RestoredIndex> indexes;
  for (const auto element : json::array_of(*list)) {
    RestoredIndex index;
    index.name = *read_text(element, "IndexName");
    const json::Value projection = *json::member(element, "Projection");
    const auto type = read_text(projection, "ProjectionType");
    index.projection.type = type == "KEYS_ONLY" ? model::ProjectionType::kKeysOnly
                            : type == "INCLUDE" ? model::ProjectionType::kInclude
                                                : model::ProjectionType::kAll;
    if (const auto names = json::member(projection, "NonKeyAttributes")) {
      for (const auto name : json::array_of(*names)) index.projection.non_key_attributes.emplace_back(json::text_of(name));
    }
    if (member == "VectorIndexOverride") {
      index.keys = read_search_schema(element);
      auto spec = read_vector_spec(element);
      if (!spec) return Failure(std::move(spec).error());
      index.vector = std::move(*spec);
    } else {
      index.keys = read_key_schema(*json::member(element, "KeySchema"));
      auto throughput = read_provisioned(element);
      if (!throughput) return Failure(std::move(throughput).error());
      index.throughput = *throughput;
      index.on_demand = read_on_demand(element);
    }
    const bool twice = std::ranges::count(indexes, index.name, &RestoredIndex::name) != 0;
    if (twice) return invalid_parameters("Duplicate index name: " + index.name);
    indexes.push_back(std::move(index));
  }
  return std::optional(std::move(indexes));
}

bool same_projection(model::Projection a, model::Projection b) {
  std::ranges::sort(a.non_key_attributes);
  std::ranges::sort(b.non_key_attributes);
  return a == b;
}

std::vector<KeyElement> keys_of(const std::vector<model::KeyAttribute>& partition, const std::vector<model::KeyAttribute>& sort) {
  std::vector<KeyElement> keys;
  for (const auto& key : partition) keys.push_back({key.name, true});
  for (const auto& key : sort) keys.push_back({key.name, false});
  return keys;
}
bool same_schema(const model::Table&, const model::GlobalIndex& index, const RestoredIndex& asked) {
  if (!index.vector) return keys_of(index.partition_key, index.sort_key) == asked.keys;
  model::VectorSpec spec = *index.vector;
  spec.filters.clear();
  return spec == asked.vector && std::ranges::is_permutation(keys_of(index.partition_key, index.vector->filters), asked.keys);
}
bool same_schema(const model::Table& table, const model::LocalIndex& index, const RestoredIndex& asked) {
  return keys_of({table.key.partition_key}, {index.sort_key}) == asked.keys;
}

// Those of the source that the request names, under the names that it gives them.
template <class Index, class Change>
Result<void> choose_indexes(const model::Table& source, const std::optional<std::vector<RestoredIndex>>& asked,
                            std::vector<Index>& indexes, Change change) {
  if (!asked) return {};
  std::vector<Index> chosen;
  for (const RestoredIndex& one : *asked) {
    const auto matches = [&](const Index& index) {
      return same_schema(source, index, one) && same_projection(index.projection, one.projection);
    };
    if (std::ranges::none_of(indexes, matches))
      return validation_error("Invalid Request: Index " + one.name +
                              " does not match a secondary index that existed in the source table and cannot be created during "
                              "the restore operation");
    // The source may have several indexes that differ only in their names.
    const auto same = std::ranges::find_if(indexes, [&](const Index& index) {
      return matches(index) && std::ranges::count(chosen, index.number, &Index::number) == 0;
    });
    if (same == indexes.end()) return invalid_parameters("Duplicate index: " + one.name);
    Index index = *same;
    index.name = one.name;
    change(one, index);
    chosen.push_back(std::move(index));
  }
  indexes = std::move(chosen);
  return {};
}

void set_units(model::Throughput& throughput, const std::optional<AskedThroughput>& asked) {
  if (!asked) return;
  throughput.read_units = asked->read_units;
  throughput.write_units = asked->write_units;
}

Result<void> set_billing(const RestoreRequest& request, model::Stamp stamp, model::Table& table) {
  const model::BillingMode before = table.billing_mode;
  table.billing_mode = request.billing_mode.value_or(before);
  const bool provisioned = table.billing_mode == model::BillingMode::kProvisioned;
  if (!provisioned && request.throughput)
    return validation_error("Invalid Request: Cannot override ProvisionedThroughput unless BillingMode is PROVISIONED");
  if (provisioned && before != table.billing_mode && !request.throughput)
    return validation_error("Invalid Request: Must override ProvisionedThroughput if BillingMode is overridden to PROVISIONED");
  set_units(table.throughput, request.throughput);
  if (auto done = check_on_demand(request.on_demand, table.billing_mode, "", TableStep::kCreate); !done) return done;
  change_on_demand(table.on_demand, request.on_demand);
  table.last_update_to_on_demand = provisioned ? model::Stamp{} : stamp;
  if (provisioned) {
    table.on_demand = {};
  } else {
    table.throughput = {};
  }
  return {};
}

// An index that was on demand gets as much as its table.
void set_index_billing(model::Table& table) {
  for (model::GlobalIndex& index : table.global_indexes) {
    if (table.billing_mode != model::BillingMode::kProvisioned) {
      index.throughput = {};
    } else {
      index.on_demand = {};
      if (index.throughput.write_units == 0) index.throughput = table.throughput;
    }
  }
}

// The source's, where the request does not say otherwise. What that one locks is not had by restoring it with another.
Result<void> set_encryption(const TableView& tables, const RestoreRequest& request, model::Stamp stamp, model::Table& table) {
  if (auto done = check_encryption_key(tables, request.region, table); !done || !request.kms_key) return done;
  auto key = choose_encryption_key(tables, request.region, *request.kms_key, stamp);
  if (!key) return Failure(std::move(key).error());
  table.kms_key = std::move(*key);
  return {};
}

Result<model::Table> make_table(const TableView& tables, const RestoreRequest& request, const model::Table& source,
                                model::Stamp stamp) {
  model::Table table = model::carried_table(source, model::kRestoreTable);
  table.name = request.target;
  table.status = model::TableStatus::kCreating;
  table.created = stamp;
  if (auto done = set_billing(request, stamp, table); !done) return Failure(std::move(done).error());
  auto local =
      choose_indexes(source, request.local_indexes, table.local_indexes, [](const RestoredIndex&, model::LocalIndex&) {});
  if (!local) return Failure(std::move(local).error());
  // Each kind has its own override.
  std::vector<model::GlobalIndex> vector_indexes;
  for (const model::GlobalIndex& index : model::vector_indexes(table)) vector_indexes.push_back(index);
  std::erase_if(table.global_indexes, model::is_vector_index);
  auto global = choose_indexes(source, request.global_indexes, table.global_indexes,
                               [](const RestoredIndex& asked, model::GlobalIndex& index) {
                                 set_units(index.throughput, asked.throughput);
                                 change_on_demand(index.on_demand, asked.on_demand);
                               });
  if (!global) return Failure(std::move(global).error());
  for (const model::GlobalIndex& index : table.global_indexes) {
    const bool renamed = request.local_indexes || request.global_indexes;
    if (renamed && std::ranges::count(table.local_indexes, index.name, &model::LocalIndex::name) != 0)
      return invalid_parameters("Duplicate index name: " + index.name);
  }
  auto vector = choose_indexes(source, request.vector_indexes, vector_indexes, [](const RestoredIndex&, model::GlobalIndex&) {});
  if (!vector) return Failure(std::move(vector).error());
  if (auto done = add_vector_indexes(std::move(vector_indexes), table); !done) return Failure(std::move(done).error());
  set_index_billing(table);
  if (auto done = set_encryption(tables, request, stamp, table); !done) return Failure(std::move(done).error());
  return table;
}

}  // namespace

Result<void> read_restore(const json::Value& body, RestoreRequest& request) {
  request.target = *read_text(body, "TargetTableName");
  if (const auto mode = read_text(body, "BillingModeOverride")) request.billing_mode = read_billing_mode(*mode);
  auto throughput = read_provisioned(body, "ProvisionedThroughputOverride");
  if (!throughput) return Failure(std::move(throughput).error());
  request.throughput = *throughput;
  request.on_demand = read_on_demand(body, "OnDemandThroughputOverride");
  auto encryption = read_encryption(body, "SSESpecificationOverride");
  if (!encryption) return Failure(std::move(encryption).error());
  request.kms_key = std::move(*encryption);
  auto global = read_indexes(body, "GlobalSecondaryIndexOverride");
  if (!global) return Failure(std::move(global).error());
  request.global_indexes = std::move(*global);
  auto local = read_indexes(body, "LocalSecondaryIndexOverride");
  if (!local) return Failure(std::move(local).error());
  request.local_indexes = std::move(*local);
  auto vector = read_indexes(body, "VectorIndexOverride");
  if (!vector) return Failure(std::move(vector).error());
  request.vector_indexes = std::move(*vector);
  return {};
}

Evaluation restore_table(const TableView& tables, const RestoreRequest& request, const model::Table& source,
                         model::Restore restore, model::Stamp stamp) {
  if (const model::Table* other = tables.find(request.target)) {
    if (!other->restore) return table_already_exists(request.target).error;
    return table_in_use("Table: " + request.target + " is already being restored").error;
  }
  auto table = make_table(tables, request, source, stamp);
  if (!table) return std::move(table).error();
  table->restore = std::move(restore);
  Effects effects;
  effects.answer = TableAnswer{*table, {}, {}};
  forget_restore_failure(tables, request.target, effects);
  effects.tables.push_back({TableChange::Kind::kCreate, std::move(*table)});
  return effects;
}

}  // namespace stator::api
