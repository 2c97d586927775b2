// TableDescription. Pure.
#include "api/operations/shared/table_description.h"

#include <algorithm>

#include "api/operations/shared/encryption_keys.h"
#include "api/operations/shared/load_state.h"
#include "api/operations/shared/index_definition.h"
#include "api/operations/shared/schema_json.h"
#include "api/operations/shared/stream_request.h"
#include "api/operations/shared/table_state.h"
#include "api/operations/shared/throughput.h"
#include "api/regions/replica_description.h"
#include "api/regions/restore_grant.h"
#include "model/assert.h"
#include "model/limits.h"

namespace stator::api {
namespace {

// Epoch seconds with milliseconds.
double wire_time(model::Stamp stamp) { return static_cast<double>(stamp.micros / 1000) / 1000.0; }

// In order of name, those that are no key any more left out: a deleted index takes its attributes along.
void write_definitions(const model::Table& table, json::Writer& out) {
  std::vector<model::KeyAttribute> used;
  for (const model::KeyAttribute& attribute : table.attribute_definitions) {
    if (is_key_attribute(table, attribute.name)) used.push_back(attribute);
  }
  std::ranges::sort(used, {}, &model::KeyAttribute::name);
  write_attribute_definitions(used, out);
}

void write_schema(const model::Table& table, json::Writer& out) {
  write_definitions(table, out);
  write_key_schema(table.key, out);
}

void write_throughput(const model::Throughput& throughput, json::Writer& out) {
  out.key("ProvisionedThroughput").begin_object();
  if (throughput.last_increase != model::Stamp{})
    out.key("LastIncreaseDateTime").number(wire_time(throughput.last_increase));
  if (throughput.last_decrease != model::Stamp{})
    out.key("LastDecreaseDateTime").number(wire_time(throughput.last_decrease));
  out.key("NumberOfDecreasesToday").integer(throughput.decreases_today);
  out.key("ReadCapacityUnits").integer(static_cast<int64_t>(throughput.read_units));
  out.key("WriteCapacityUnits").integer(static_cast<int64_t>(throughput.write_units));
  out.end_object();
}

// What was made just now says so only where it was asked for.
void write_warm(const model::Table& table, const model::Throughput& throughput, const model::WarmThroughput& warm,
                bool warming, Detail detail, json::Writer& out) {
  if (detail == Detail::kCreated && !warming) return;
  const model::WarmThroughput effective = effective_warm(table.billing_mode, throughput, warm);
  out.key("WarmThroughput").begin_object();
  out.key("ReadUnitsPerSecond").integer(static_cast<int64_t>(effective.read_units));
  out.key("WriteUnitsPerSecond").integer(static_cast<int64_t>(effective.write_units));
  out.key("Status").string(warming ? "UPDATING" : "ACTIVE").end_object();
}

// On tables that were never on demand there is none.
void write_billing(const model::Table& table, Detail detail, json::Writer& out) {
  const bool was_on_demand = table.last_update_to_on_demand != model::Stamp{};
  if (table.billing_mode == model::BillingMode::kProvisioned && !was_on_demand) return;
  out.key("BillingModeSummary").begin_object();
  out.key("BillingMode").string(model::billing_mode_name(table.billing_mode));
  if (was_on_demand && detail != Detail::kCreated)
    out.key("LastUpdateToPayPerRequestDateTime").number(wire_time(table.last_update_to_on_demand));
  out.end_object();
}

// Of the default encryption there is no description, but while it is left.
void write_encryption(const Request& request, const TableAnswer& answer, const Pending& pending, json::Writer& out) {
  const model::Table& table = answer.table;
  if (table.kms_key.empty()) {
    if (pending.encryption) out.key("SSEDescription").begin_object().key("Status").string("UPDATING").end_object();
    return;
  }
  out.key("SSEDescription").begin_object();
  out.key("Status").string(pending.encryption ? "UPDATING" : "ENABLED").key("SSEType").string("KMS");
  out.key("KMSMasterKeyArn").string(kms_key_arn(request.region, table.kms_key));
  if (answer.locked != model::Stamp{}) out.key("InaccessibleEncryptionDateTime").number(wire_time(answer.locked));
  out.end_object();
}

void write_counts(std::string_view bytes_member, const model::TableCounts& counts, json::Writer& out) {
  out.key(bytes_member).integer(static_cast<int64_t>(counts.bytes));  // without the 100 bytes an item that are billed
  out.key("ItemCount").integer(static_cast<int64_t>(counts.items));
}

std::string index_arn(const Request& request, const model::Table& table, std::string_view index) {
  return table_arn(request.region, table.name) + "/index/" + std::string(index);
}

void write_local_index(const Request& request, const model::Table& table, const model::LocalIndex& index,
                       const model::TableCounts& counts, json::Writer& out) {
  write_index_schema(table, index, out.begin_object());
  write_counts("IndexSizeBytes", counts, out);
  out.key("IndexArn").string(index_arn(request, table, index.name)).end_object();
}

void write_global_index(const Request& request, const model::Table& table, const model::GlobalIndex& index,
                        const model::TableCounts& counts, Detail detail, const Pending& pending, json::Writer& out) {
  const bool created = detail == Detail::kCreated;
  const model::TableStatus status = created ? model::TableStatus::kCreating : index.status;
  out.key("IndexStatus").string(model::table_status_name(status));
  // Only while an index that UpdateTable made is in the making, also where its throughput is changed meanwhile.
  if (index.backfilling && status != model::TableStatus::kDeleting) out.key("Backfilling").boolean(!index.allocating());
  if (!index.vector) write_throughput(index.throughput, out);
  write_counts("IndexSizeBytes", counts, out);
  out.key("IndexArn").string(index_arn(request, table, index.name));
  if (index.vector) return;
  write_on_demand(index.on_demand, out);
  // Of an index in a new table not even where it was asked for.
  if (!created) write_warm(table, index.throughput, index.warm, pending.is_warming(index.name), detail, out);
}

// The latest one is told of for as long as there is the table.
void write_stream(const Request& request, const model::Table& table, json::Writer& out) {
  if (!table.client_stream()) return;
  const model::Stream& latest = *table.client_stream();
  if (latest.on()) {
    out.key("StreamSpecification").begin_object().key("StreamEnabled").boolean(true);
    out.key("StreamViewType").string(model::stream_view_name(latest.view)).end_object();
  }
  out.key("LatestStreamLabel").string(latest.label());
  out.key("LatestStreamArn").string(stream_arn(request.region, table.name, latest));
}

// From what the table is being filled.
void write_restore(const Request& request, const model::Table& table, const std::string& wait_reason, json::Writer& out) {
  if (!table.restore || table.restore->imports()) return;
  const auto [region, restore] = remote_restore(*table.restore).value_or(RemoteRestore{request.region, *table.restore});
  const std::string source = table_arn(region, restore.table);
  out.key("RestoreSummary").begin_object();
  if (!restore.backup.empty() && !is_loaded_by_client(table))
    out.key("SourceBackupArn").string(source + "/backup/" + restore.backup);
  out.key("SourceTableArn").string(source);
  out.key("RestoreDateTime").number(wire_time(table.restore->time));
  if (!wait_reason.empty()) out.key("FailureMessage").string("Waiting: " + wait_reason);
  out.key("RestoreInProgress").boolean(true).end_object();
}

// There are no empty lists.
void write_indexes(const Request& request, const TableAnswer& answer, Detail detail, const Pending& pending,
                   json::Writer& out) {
  const model::Table& table = answer.table;
  size_t next = 0;
  const auto counts = [&](size_t at) -> model::TableCounts {
    return at < answer.index_counts.size() ? answer.index_counts[at] : model::TableCounts{};
  };
  if (!table.local_indexes.empty()) {
    out.key("LocalSecondaryIndexes").begin_array();
    for (const auto& index : table.local_indexes) write_local_index(request, table, index, counts(next++), out);
    out.end_array();
  }
  write_global_indexes(table, out, [&](const model::GlobalIndex& index) {
    const auto position = static_cast<size_t>(&index - table.global_indexes.data());
    write_global_index(request, table, index, counts(next + position), detail, pending, out);
  });
}

}  // namespace

bool Pending::is_warming(std::string_view index) const { return std::ranges::find(warm, index) != warm.end(); }

TableAnswer describe(const TableView& tables, const model::Table& table) {
  TableAnswer answer{table, tables.counts(table), {}};
  answer.table.status = shown_status(tables, table);
  for (const auto& index : table.local_indexes) answer.index_counts.push_back(tables.index_counts(table, index.number));
  for (const auto& index : table.global_indexes) answer.index_counts.push_back(tables.index_counts(table, index.number));
  if (const auto key = locked_by(tables, table)) answer.locked.micros = static_cast<uint64_t>(key->changed) * 1'000'000;
  return answer;
}

void write_table_description(const Request& request, const TableAnswer& answer, Detail detail, const Pending& pending,
                             json::Writer& out) {
  const model::Table& table = answer.table;
  const bool going = detail == Detail::kDeleted;
  out.begin_object();
  if (!going) write_schema(table, out);
  out.key("TableName").string(table.name);
  const bool locked = answer.locked != model::Stamp{} && table.status == model::TableStatus::kActive;
  out.key("TableStatus").string(locked ? "INACCESSIBLE_ENCRYPTION_CREDENTIALS" : model::table_status_name(table.status));
  if (!going) out.key("CreationDateTime").number(wire_time(table.created));
  write_throughput(table.throughput, out);
  write_counts("TableSizeBytes", answer.counts, out);
  out.key("TableArn").string(table_arn(request.region, table.name));
  if (!table.uuid.empty()) out.key("TableId").string(table.uuid);
  write_billing(table, detail, out);
  if (!going) write_indexes(request, answer, detail, pending, out);
  if (!going) write_stream(request, table, out);
  if (!going) write_encryption(request, answer, pending, out);
  if (!going) write_on_demand(table.on_demand, out);
  if (table.table_class != model::TableClass::kUnset) {
    out.key("TableClassSummary").begin_object();
    out.key("TableClass").string(model::table_class_name(table.table_class));
    if (table.table_class_changed != model::Stamp{})
      out.key("LastUpdateDateTime").number(wire_time(table.table_class_changed));
    out.end_object();
  }
  out.key("DeletionProtectionEnabled").boolean(table.deletion_protection);
  write_restore(request, table, answer.wait_reason, out);
  if (!table.restore && !answer.wait_reason.empty()) out.key("FailureMessage").string("Waiting: " + answer.wait_reason);
  if (!going) write_replicas(table, out);
  if (!going) write_warm(table, table.throughput, table.warm, pending.is_warming(""), detail, out);
  out.end_object();
}

Result<std::shared_ptr<Request>> read_table_request(const json::Value& body) {
  auto request = std::make_shared<Request>();
  if (auto done = read_table_name(body, *request); !done) return Failure(done.error());
  return request;
}

const model::Table* find_table(const TableView& tables, const Request& request) {
  const auto table = find_usable_table(tables, request, TableUse::kSettings, resource_not_found());
  return table ? *table : nullptr;
}

const model::Table* find_described_table(const TableView& tables, const Request& request) {
  const auto table = find_usable_table(tables, request, TableUse::kDescription, resource_not_found());
  return table ? *table : nullptr;
}

model::BillingMode read_billing_mode(std::string_view text) {
  return text == "PROVISIONED" ? model::BillingMode::kProvisioned : model::BillingMode::kPayPerRequest;
}

Result<model::TableClass> read_table_class(std::string_view text) {
  if (text == "STANDARD") return model::TableClass::kStandard;
  if (text == "STANDARD_INFREQUENT_ACCESS") return model::TableClass::kStandardInfrequentAccess;
  return validation_error(
      "Invalid table-class parameter provided. Please try again with a valid table-class value: [STANDARD, "
      "STANDARD_INFREQUENT_ACCESS].");
}

Result<void> check_changeable(const model::Table& table) {
  if (table.status == model::TableStatus::kCreating) return table_is_being_created(table.name);
  if (table.status == model::TableStatus::kDeleting) return table_is_being_deleted(table.name);
  return {};
}

}  // namespace stator::api
