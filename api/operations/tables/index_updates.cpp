// GlobalSecondaryIndexUpdates and VectorIndexUpdates. Pure.
#include "api/operations/tables/index_updates.h"

#include <algorithm>
#include <limits>

#include "api/operations/shared/common.h"
#include "api/operations/shared/index_definition.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/shared/vector_definition.h"
#include "model/assert.h"
#include "model/index_kinds.h"
#include "model/limits.h"

namespace stator::api {
namespace {

using Action = IndexUpdate::Action;

constexpr uint64_t kSecond = 1'000'000;  // of a Stamp
constexpr std::string_view kInUse = "Attempt to change a resource which is still in use: ";

Failure one_at_a_time() {
  return limit_exceeded(
      "Subscriber limit exceeded: Only 1 online index can be created or deleted simultaneously per table");
}

Failure index_in_use(std::string_view what, const model::Table& table, std::string_view index) {
  return resource_in_use(std::string(kInUse) + std::string(what) + "  Table: " + table.name + " Index: " + std::string(index));
}

Failure index_not_found(const model::Table& table, std::string_view index) {
  return resource_not_found("Index " + std::string(index) + " for table " + table.name);
}

Failure one_update_an_index(std::string_view index) {
  return invalid_parameters("Only one global secondary index update per index is allowed simultaneously. Index: " +
                            std::string(index));
}

Result<void> read_create(const json::Value& body, const json::Value& create, IndexUpdate& update) {
  const auto definitions = json::member(body, "AttributeDefinitions");
  if (!definitions) return invalid_parameters("AttributeDefinitions is not specified for index: " + update.name);
  update.definitions = read_definitions(*definitions);
  if (auto done = check_definitions(update.definitions); !done) return done;
  const json::Value schema = *json::member(create, "KeySchema");
  const auto keys = read_key_schema(schema);
  if (keys.size() > kIndexKeyElementsMax) return key_schema_too_long(schema, kIndexKeyElementsMax);
  if (auto done = check_defined(keys, update.definitions, false); !done) return done;
  auto index = read_global_index(create, keys, update.definitions);
  if (!index) return Failure(std::move(index).error());
  update.index = std::move(*index);
  return {};
}

Result<void> read_throughput(const json::Value& owner, IndexUpdate& update) {
  auto throughput = read_provisioned(owner);
  if (!throughput) return Failure(std::move(throughput).error());
  update.throughput = *throughput;
  update.on_demand = read_on_demand(owner);
  update.warm = read_warm(owner);
  if (update.action == Action::kUpdate && json::member(owner, "WarmThroughput") && update.warm.empty())
    return invalid_parameters(
        "WarmThroughput must have at least one of ReadUnitsPerSecond or WriteUnitsPerSecond specified for index: " +
        update.name);
  if (update.action == Action::kUpdate && !update.warm.empty() && (update.throughput || !update.on_demand.empty()))
    return warm_alone(update.name);
  return {};
}

Result<IndexUpdate> read_update(const json::Value& body, const json::Value& element) {
  const auto update = json::member(element, "Update");
  const auto create = json::member(element, "Create");
  const auto erase = json::member(element, "Delete");
  const int actions = (update ? 1 : 0) + (create ? 1 : 0) + (erase ? 1 : 0);
  if (actions == 0)
    return invalid_parameters(
        "One of GlobalSecondaryIndexUpdate.Update, GlobalSecondaryIndexUpdate.Create, "
        "GlobalSecondaryIndexUpdate.Delete must not be null");
  for (const auto& [one, other] : {std::pair(update, create), std::pair(update, erase), std::pair(create, erase)}) {
    if (one && other && read_text(*one, "IndexName") == read_text(*other, "IndexName"))
      return one_update_an_index(*read_text(*one, "IndexName"));
  }
  if (actions > 1)
    return invalid_parameters("Only one global secondary index action is allowed per GlobalSecondaryIndexUpdate object");
  IndexUpdate out;
  out.action = update ? Action::kUpdate : create ? Action::kCreate : Action::kDelete;
  const json::Value& action = update ? *update : create ? *create : *erase;
  out.name = *read_text(action, "IndexName");
  if (create) {
    if (auto done = read_create(body, action, out); !done) return Failure(done.error());
  }
  if (!erase) {
    if (auto done = read_throughput(action, out); !done) return Failure(done.error());
  }
  return out;
}

Result<IndexUpdate> read_vector_update(const json::Value& body, const json::Value& element) {
  const auto create = json::member(element, "Create");
  const auto erase = json::member(element, "Delete");
  if (!create && !erase) return invalid_parameters("One of VectorIndexUpdate.Create, VectorIndexUpdate.Delete must not be null");
  if (create && erase) return invalid_parameters("Only one vector index action is allowed per VectorIndexUpdate object");
  IndexUpdate update;
  update.vector = true;
  update.action = create ? Action::kCreate : Action::kDelete;
  update.name = *read_text(create ? *create : *erase, "IndexName");
  if (erase) return update;
  if (const auto definitions = json::member(body, "AttributeDefinitions")) update.definitions = read_definitions(*definitions);
  if (auto done = check_definitions(update.definitions); !done) return Failure(done.error());
  auto index = read_vector_index(*create, update.definitions);
  if (!index) return Failure(std::move(index).error());
  update.index = std::move(*index);
  return update;
}

struct SchemaKey {
  const model::KeyAttribute* attribute;
  std::string_view kind;
};
using Schema = std::vector<SchemaKey>;

Schema schema_of(const model::GlobalIndex& index) {
  Schema schema;
  for (const model::KeyAttribute& key : index.partition_key) schema.push_back({&key, "HASH"});
  for (const model::KeyAttribute& key : index.sort_key) schema.push_back({&key, "RANGE"});
  if (index.vector) {
    for (const model::KeyAttribute& key : index.vector->filters) schema.push_back({&key, "INLINE_FILTER"});
  }
  return schema;
}

std::vector<Schema> schemas_of(const model::Table& table) {
  const SchemaKey partition_key{&table.key.partition_key, "HASH"};
  std::vector<Schema> schemas{{partition_key}};
  if (table.key.sort_key) schemas[0].push_back({&*table.key.sort_key, "RANGE"});
  for (const model::LocalIndex& index : table.local_indexes) schemas.push_back({partition_key, {&index.sort_key, "RANGE"}});
  for (const model::GlobalIndex& index : table.global_indexes) schemas.push_back(schema_of(index));
  return schemas;
}

std::string text_of_schema(const Schema& schema) {
  std::string text;
  for (const SchemaKey& key : schema) {
    text += text.empty() ? "Schema:[" : ", ";
    text.append("SchemaElement: key{").append(key.attribute->name).append(":");
    text.append(model::type_name(key.attribute->type)).append(":").append(key.kind).append("}");
  }
  return text + "]";
}

std::string text_of_schema(const model::VectorSpec& spec) {
  return "VectorIndexSchema:[VectorAttribute: key{" + spec.attribute + ":L:" + std::to_string(spec.dimensions) + "}]";
}

Failure attribute_redefined(const auto& known, const auto& wanted) {
  return invalid_parameters(
      "Attributes cannot be redefined. Please check that your attribute has the same type as previously defined. "
      "Existing schema: " +
      text_of_schema(known) + " New schema: " + text_of_schema(wanted));
}

// An attribute that is a key already keeps its type. ScyllaDB's test_gsi_updatetable.py, which runs against the service too,
// quotes the text. A definition that no new index uses is not looked at (findings of aws-controllers-k8s, DDB-TABLE-162).
Result<void> check_types(const model::Table& table, const model::GlobalIndex& asked) {
  const Schema wanted = schema_of(asked);
  for (const Schema& known : schemas_of(table)) {
    const bool same = std::ranges::all_of(known, [&](const SchemaKey& key) {
      return std::ranges::all_of(wanted, [&](const SchemaKey& other) {
        return other.attribute->name != key.attribute->name || other.attribute->type == key.attribute->type;
      });
    });
    if (!same) return attribute_redefined(known, wanted);
    const auto holds_vector = [&](const SchemaKey& key) { return key.attribute->name == asked.vector->attribute; };
    if (asked.vector && std::ranges::any_of(known, holds_vector)) return attribute_redefined(known, *asked.vector);
  }
  for (const model::GlobalIndex& index : model::vector_indexes(table)) {
    const model::VectorSpec& known = *index.vector;
    if (asked.defines(known.attribute)) return attribute_redefined(known, wanted);
    if (asked.vector && asked.vector->attribute == known.attribute && asked.vector->dimensions != known.dimensions)
      return attribute_redefined(known, *asked.vector);
  }
  return {};
}

Result<void> check_create(const model::Table& table, const IndexUpdate& update) {
  const model::GlobalIndex* same = table.find_global(update.name);
  if (same != nullptr && same->status == model::TableStatus::kDeleting)
    return index_in_use("Index is being deleted.", table, update.name);
  if (same != nullptr && update.vector && same->status == model::TableStatus::kCreating)
    return index_in_use("Index is being created.", table, update.name);
  if (same != nullptr || table.find_local(update.name) != nullptr)
    return validation_error("Attempting to create an index which already exists");
  // Numbers never come back: entries of an older index may be on their way.
  if (table.next_index_number == std::numeric_limits<uint16_t>::max())
    return limit_exceeded("Subscriber limit exceeded: The table has had " + std::to_string(table.next_index_number - 1) +
                          " indexes over its lifetime, which is the maximum");
  return check_types(table, update.index);
}

// An index that is there already: of the right kind, and not in the making.
Result<void> check_existing(const model::Table& table, const IndexUpdate& update) {
  const bool erase = update.action == Action::kDelete;
  if (!update.vector && (table.find_local(update.name) != nullptr || table.find_vector(update.name) != nullptr))
    return validation_error("Cannot " + std::string(erase ? "delete" : "update") +
                            " an index that is not a GlobalSecondaryIndex: " + update.name);
  const model::GlobalIndex* index = update.vector ? table.find_vector(update.name) : table.find_secondary(update.name);
  if (index == nullptr) return index_not_found(table, update.name);
  if (index->status == model::TableStatus::kDeleting) return index_in_use("Index is being deleted.", table, update.name);
  if (!index->allocating()) return {};
  return index_in_use(erase ? "Index creation is in resource allocation phase. Retry deletion during backfilling phase or when "
                              "the index is active."
                            : "Index is being created but is not backfilling yet.",
                      table, update.name);
}

bool in_the_making(const model::GlobalIndex& index) {
  return index.status == model::TableStatus::kCreating || index.status == model::TableStatus::kDeleting;
}

// One index is made or deleted at a time. One that is still filled may be deleted.
Result<void> check_no_other(const model::Table& table, const std::vector<IndexUpdate>& updates) {
  const auto asked = std::ranges::find_if(updates, [](const auto& update) { return update.action != Action::kUpdate; });
  if (asked == updates.end()) return {};
  for (const model::GlobalIndex& index : table.global_indexes) {
    if (in_the_making(index) && index.name != asked->name) return one_at_a_time();
  }
  return {};
}

void merge_definitions(const IndexUpdate& update, model::Table& table) {
  std::erase_if(table.attribute_definitions, [&](const auto& known) { return !is_key_attribute(table, known.name); });
  for (const model::KeyAttribute& key : update.index.defined_attributes()) {
    if (std::ranges::count(table.attribute_definitions, key.name, &model::KeyAttribute::name) == 0)
      table.attribute_definitions.push_back(key);
  }
}

Result<void> apply_create(const IndexUpdate& update, model::Stamp stamp, model::Table& table, model::Table& shown) {
  const bool provisioned = table.billing_mode == model::BillingMode::kProvisioned;
  if (provisioned && !update.throughput && !update.vector)
    return invalid_parameters("Both ReadCapacityUnits and WriteCapacityUnits must be specified for index: " + update.name);
  if (!provisioned && update.throughput)
    return invalid_parameters("Neither ReadCapacityUnits nor WriteCapacityUnits can be specified for index: " + update.name +
                              " when BillingMode is PAY_PER_REQUEST");
  model::GlobalIndex index = update.index;
  if (update.throughput) {
    index.throughput.read_units = update.throughput->read_units;
    index.throughput.write_units = update.throughput->write_units;
  }
  if (auto done = check_on_demand(update.on_demand, table.billing_mode, update.name, TableStep::kCreate); !done) return done;
  change_on_demand(index.on_demand, update.on_demand);
  if (auto done = check_new_warm(update.warm, table.billing_mode, index.throughput, update.name); !done) return done;
  change_warm(index.warm, update.warm);
  index.number = table.next_index_number++;
  index.status = model::TableStatus::kCreating;
  index.backfilling = true;
  index.allocating_until = model::Stamp{(stamp.micros / kSecond + kAllocationSecondsMax) * kSecond};
  merge_definitions(update, table);
  table.global_indexes.push_back(index);
  shown.global_indexes.push_back(std::move(index));
  shown.attribute_definitions = table.attribute_definitions;
  if (auto done = check_vector_billing(table); !done) return done;
  return check_projected_attributes(table);
}

Result<void> apply_change(const model::Table& before, const IndexUpdate& update, model::Stamp stamp,
                          model::GlobalIndex& index, model::GlobalIndex& shown, model::BillingMode mode) {
  if (mode == model::BillingMode::kPayPerRequest && (update.throughput || (update.on_demand.empty() && update.warm.empty())))
    return invalid_parameters("The only Updates for index: " + update.name +
                              " when TableThroughputMode is PAY_PER_REQUEST can be to OnDemandThroughput, WarmThroughput");
  if (auto done = check_on_demand(update.on_demand, mode, update.name, TableStep::kUpdate); !done) return done;
  if (mode == model::BillingMode::kProvisioned && !update.throughput && update.warm.empty())
    return invalid_parameters("ProvisionedThroughput must be specified for index: " + update.name);
  const model::WarmThroughput warm = effective_warm(before.billing_mode, index.throughput, index.warm);
  if (auto done = check_warm(update.warm, warm, update.name); !done) return done;
  if (update.throughput) {
    const model::Throughput old = index.throughput;
    if (auto done = change_throughput(index.throughput, *update.throughput, stamp, update.name); !done) return done;
    index.warm = warm;  // what it was ever given, it goes on being ready for
    shown.throughput = index.throughput;
    if (before.billing_mode == mode) {
      shown.throughput.read_units = old.read_units;
      shown.throughput.write_units = old.write_units;
      shown.throughput.decreases_today = old.decreases_today;
    }
  }
  change_on_demand(index.on_demand, update.on_demand);
  shown.on_demand = index.on_demand;
  if (update.on_demand.read == -1) shown.on_demand.read_units = kRemovedLimit;
  if (update.on_demand.write == -1) shown.on_demand.write_units = kRemovedLimit;
  if (!update.warm.empty()) {
    index.warm = warm;
    change_warm(index.warm, update.warm);
    shown.warm = warm;
  }
  if (update.throughput || !update.on_demand.empty()) shown.status = model::TableStatus::kUpdating;
  return {};
}

model::GlobalIndex& index_in(model::Table& table, std::string_view name) {
  const auto at = std::ranges::find(table.global_indexes, name, &model::GlobalIndex::name);
  STATOR_ASSERT(at != table.global_indexes.end(), "check_index_updates came first");
  return *at;
}

}  // namespace

std::string names_of(const model::Table& table, std::string_view separator,
                     const std::function<bool(const model::GlobalIndex&)>& holds) {
  std::string names;
  for (const model::GlobalIndex& index : table.global_indexes) {
    if (holds(index)) names.append(names.empty() ? "" : separator).append(index.name);
  }
  return names;
}

Failure warm_alone(std::string_view index) {
  return invalid_parameters("WarmThroughput must be the only operation in the request for index: " + std::string(index));
}

Result<std::vector<IndexUpdate>> read_index_updates(const json::Value& body) {
  std::vector<IndexUpdate> updates;
  if (const auto vector_list = json::member(body, "VectorIndexUpdates")) {
    for (const auto element : json::array_of(*vector_list)) {
      if (!updates.empty()) return one_at_a_time();
      auto update = read_vector_update(body, element);
      if (!update) return Failure(std::move(update).error());
      updates.push_back(std::move(*update));
    }
  }
  const auto list = json::member(body, "GlobalSecondaryIndexUpdates");
  if (!list) return updates;
  for (const auto element : json::array_of(*list)) {
    auto update = read_update(body, element);
    if (!update) return Failure(std::move(update).error());
    if (std::ranges::count(updates, update->name, &IndexUpdate::name) > 0) return one_update_an_index(update->name);
    updates.push_back(std::move(*update));
  }
  if (updates.empty()) return invalid_parameters("List of GlobalSecondaryIndexUpdates is empty");
  return updates;
}

bool makes_or_deletes(const std::vector<IndexUpdate>& updates) {
  return std::ranges::any_of(updates, [](const IndexUpdate& update) { return update.action != Action::kUpdate; });
}

model::TableStatus status_at(const model::Table& table, model::Stamp stamp) {
  const auto is_over = [stamp](const model::GlobalIndex& index) { return index.allocating() && stamp >= index.allocating_until; };
  // It was UPDATING for this index alone: one is made at a time.
  return std::ranges::any_of(table.global_indexes, is_over) ? model::TableStatus::kActive : table.status;
}

void end_old_allocations(model::Table& table, model::Stamp stamp) {
  table.status = status_at(table, stamp);
  for (model::GlobalIndex& index : table.global_indexes) {
    if (stamp >= index.allocating_until) index.allocating_until = {};
  }
}

Result<void> check_index_updates(const model::Table& table, const std::vector<IndexUpdate>& updates) {
  // Two at a time are refused even where neither index is there (ScyllaDB's test_gsi_updatetable.py).
  if (std::ranges::count_if(updates, [](const auto& update) { return update.action != Action::kUpdate; }) > 1)
    return one_at_a_time();
  for (const IndexUpdate& update : updates) {
    auto done = update.action == Action::kCreate ? check_create(table, update) : check_existing(table, update);
    if (!done) return done;
  }
  if (auto done = check_no_other(table, updates); !done) return done;
  const auto created = std::ranges::find(updates, Action::kCreate, &IndexUpdate::action);
  if (created == updates.end()) return {};
  const uint32_t count_max = created->vector ? model::kVectorIndexesMax : model::kGlobalIndexesMax;
  if (std::ranges::distance(created->vector ? model::vector_indexes(table) : model::secondary_indexes(table)) >= count_max)
    return limit_exceeded("Subscriber limit exceeded: Number of " + std::string(created->vector ? "vector" : "global") +
                          " secondary indexes exceeds per-table limit of " + std::to_string(count_max));
  return {};
}

Result<void> check_indexes_settled(const model::Table& table) {
  for (const model::TableStatus status : {model::TableStatus::kDeleting, model::TableStatus::kCreating}) {
    const std::string names = names_of(table, ", ", [status](const model::GlobalIndex& index) {
      return index.status == status && (status == model::TableStatus::kDeleting || index.allocating());
    });
    if (!names.empty())
      return resource_in_use(std::string(kInUse) + "Can't change table IOPS when an index is being " +
                             (status == model::TableStatus::kDeleting ? "deleted" : "created") + ".  Table: " + table.name +
                             " Indexes: [" + names + "]");
  }
  return {};
}

// Measured: aws-controllers-k8s' probes of the service, DDB-TABLE-458.
Result<void> check_no_index_begins(const model::Table& table) {
  const std::string names = names_of(table, ", ", [](const model::GlobalIndex& index) { return index.allocating(); });
  if (names.empty()) return {};
  return resource_in_use(std::string(kInUse) +
                         "OnDemandThroughput cannot be updated while index creation is in progress for indexes: [" + names + "]");
}

Result<void> apply_index_updates(const model::Table& before, const std::vector<IndexUpdate>& updates, model::Stamp stamp,
                                 model::Table& table, model::Table& shown) {
  for (const IndexUpdate& update : updates) {
    Result<void> done;
    switch (update.action) {
      case Action::kCreate:
        done = apply_create(update, stamp, table, shown);
        break;
      case Action::kUpdate:
        done = apply_change(before, update, stamp, index_in(table, update.name), index_in(shown, update.name),
                            table.billing_mode);
        break;
      case Action::kDelete:
        index_in(table, update.name).status = model::TableStatus::kDeleting;
        index_in(shown, update.name).status = model::TableStatus::kDeleting;
        break;
    }
    if (!done) return done;
  }
  if (makes_or_deletes(updates)) table.status = model::TableStatus::kUpdating;
  return {};
}

}  // namespace stator::api
