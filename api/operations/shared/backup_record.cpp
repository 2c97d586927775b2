// Records of backups: as JSON in group 0's documents, and as the API describes them. Pure.
#include "api/operations/shared/backup_record.h"

#include <algorithm>
#include <cstdio>

#include "api/operations/shared/common.h"
#include "api/operations/shared/encryption_keys.h"
#include "api/operations/shared/index_definition.h"
#include "api/operations/shared/record_fields.h"
#include "api/operations/shared/schema_json.h"
#include "api/operations/shared/stream_request.h"
#include "api/record_codec.h"
#include "model/checksum.h"

namespace stator::api {
namespace {

constexpr uint64_t kLastBackupMicros = 35 * 86'400'000'000ull;  // for so long it stays

constexpr size_t kTimelinesMax = 256;  // that can be restored, of one table

constexpr std::string_view kStatusNames[] = {"CREATING", "AVAILABLE", "DELETED"};

void backup_fields(json::Fields& field, BackupRecord& backup) {
  field("Name", backup.name);
  field.named("Status", backup.status, kStatusNames, std::nullopt);
  field.table("Table", backup.table);
  field("Items", backup.counts.items);
  field("Bytes", backup.counts.bytes);
  field("Created", backup.created, json::kOmitEmpty);
  field("Time", backup.time, json::kOmitEmpty);
  field("Expires", backup.expires, json::kOmitEmpty);
  field("Source", backup.source, json::kOmitEmpty);
  if (field.present("Chosen", backup.source.empty())) field("Chosen", backup.chosen, json::kOmitEmpty);
  if (field.present("Withdrawn", backup.status == BackupRecord::Status::kCreating))
    field("Withdrawn", backup.withdrawn, json::kOmitEmpty);
  field("Foreign", backup.foreign, json::kOmitEmpty);
}

void timeline_fields(json::Fields& field, Timeline& timeline) {
  field("Owned", timeline.owned);
  field("Retired", timeline.retired);
  field("Since", timeline.since, json::kOmitEmpty);
  field("Earliest", timeline.earliest, json::kOmitEmpty);
  field("Latest", timeline.latest, json::kOmitEmpty);
}

void recovery_fields(json::Fields& field, RecoveryRecord& recovery) {
  field("Table", recovery.table);
  field("Days", recovery.days, json::kKeepDefault);
  field("Enabled", recovery.enabled, json::kOmitEmpty);
  field("Earliest", recovery.earliest, json::kOmitEmpty);
  field("Latest", recovery.latest, json::kOmitEmpty);
  field("Disabled", recovery.disabled, json::kOmitEmpty);
  field("Since", recovery.since, json::kOmitEmpty);
  field("Branch", recovery.branch, json::kOmitEmpty);
  field("Tokens", recovery.tokens);
  field.objects("Earlier", recovery.earlier, timeline_fields);
}

void write_units(const model::Throughput& throughput, const model::OnDemandLimits& limits, json::Writer& out) {
  out.key("ProvisionedThroughput").begin_object();
  out.key("ReadCapacityUnits").integer(throughput.read_units);
  out.key("WriteCapacityUnits").integer(throughput.write_units).end_object();
  write_on_demand(limits, out);
}

void write_source(std::string_view region, const BackupRecord& backup, json::Writer& out) {
  const model::Table& table = backup.table;
  out.key("SourceTableDetails").begin_object();
  out.key("TableName").string(table.name).key("TableId").string(table.uuid);
  out.key("TableArn").string(table_arn(region, table.name));
  out.key("TableSizeBytes").integer(backup.counts.bytes);
  write_key_schema(table.key, out);
  out.key("TableCreationDateTime").number(seconds_of(table.created));
  write_units(table.throughput, table.on_demand, out);
  out.key("ItemCount").integer(backup.counts.items);
  out.key("BillingMode").string(model::billing_mode_name(table.billing_mode)).end_object();
}

// Only what is on.
void write_features(std::string_view region, const model::Table& table, json::Writer& out) {
  out.key("SourceTableFeatureDetails").begin_object();
  if (!table.local_indexes.empty()) {
    out.key("LocalSecondaryIndexes").begin_array();
    for (const auto& index : table.local_indexes) {
      write_index_schema(table, index, out.begin_object());
      out.end_object();
    }
    out.end_array();
  }
  write_global_indexes(table, out, [&](const model::GlobalIndex& index) {
    if (!index.vector) write_units(index.throughput, index.on_demand, out);
  });
  if (const model::Stream* stream = table.client_stream(); stream && stream->on()) {
    out.key("StreamDescription").begin_object().key("StreamEnabled").boolean(true);
    out.key("StreamViewType").string(model::stream_view_name(stream->view)).end_object();
  }
  if (table.time_to_live.enabled) {
    out.key("TimeToLiveDescription").begin_object().key("TimeToLiveStatus").string("ENABLED");
    out.key("AttributeName").string(table.time_to_live.attribute).end_object();
  }
  if (!table.kms_key.empty()) {
    out.key("SSEDescription").begin_object().key("Status").string("ENABLED").key("SSEType").string("KMS");
    out.key("KMSMasterKeyArn").string(kms_key_arn(region, table.kms_key)).end_object();
  }
  out.end_object();
}

}  // namespace

// --- backups
// ----------------------------------------------------------------------------------------------------------

std::string encode_backup(const BackupRecord& backup) { return json::encode(backup, backup_fields); }

std::optional<BackupRecord> decode_backup(std::string_view id, std::string_view document) {
  auto backup = json::decode(document, backup_fields);
  if (backup) backup->id = id;
  return backup;
}

model::DocumentChange put_backup(const BackupRecord& backup) {
  return {{model::DocumentKind::kBackup, backup.id}, encode_backup(backup)};
}

std::optional<BackupRecord> find_backup(const TableView& tables, std::string_view id) {
  const std::string* document = tables.document({model::DocumentKind::kBackup, std::string(id)});
  auto backup = document ? decode_backup(id, *document) : std::nullopt;
  if (backup && backup->status == BackupRecord::Status::kDeleted) return std::nullopt;
  return backup;
}

bool is_being_backed_up(const TableView& tables, const model::Table& table, std::string_view except) {
  if (!table.archived) return false;
  bool found = false;
  const DocumentKey unfinished{model::DocumentKind::kBackup, DocumentIndex::kCreating, table.uuid};
  tables.list_indexed(unfinished, "", [&](const std::string& id, const std::string&) {
    found = id != except;
    return !found;
  });
  return found;
}

std::string backup_id(const model::Table& table, model::Stamp created) {
  char text[32];
  const uint64_t hash = model::checksum_of({table.uuid, std::to_string(created.micros)});
  std::snprintf(text, sizeof text, "%014llu-%08x", static_cast<unsigned long long>(created.micros / 1000),
                static_cast<unsigned>(hash));
  return text;
}

BackupRecord last_backup(const TableView& tables, const model::Table& table, model::Stamp now) {
  BackupRecord backup;
  // The id has only the millisecond, and several tables may be deleted within one.
  for (model::Stamp time = now; backup.id.empty() || tables.document({model::DocumentKind::kBackup, backup.id});
       time.micros += 1000) {
    const std::string id = backup_id(table, time);
    backup.id = id.substr(0, id.find('-')) + "-00000000";
  }
  backup.name = table.name + "$DeletedTableBackup";
  backup.table = table;
  backup.counts = tables.counts(table);
  backup.created = now;
  backup.expires = model::Stamp{now.micros + kLastBackupMicros};
  return backup;
}

std::string backup_arn(std::string_view region, const BackupRecord& backup) {
  return table_arn(region, backup.table.name) + "/backup/" + backup.id;
}

void write_backup_details(std::string_view region, const BackupRecord& backup, json::Writer& out) {
  out.begin_object().key("BackupArn").string(backup_arn(region, backup));
  out.key("BackupName").string(backup.name);
  out.key("BackupSizeBytes").integer(backup.counts.bytes);
  out.key("BackupStatus").string(kStatusNames[static_cast<size_t>(backup.status)]);
  out.key("BackupType").string(backup.system() ? "SYSTEM" : "USER");
  out.key("BackupCreationDateTime").number(seconds_of(backup.moment()));
  if (backup.system()) out.key("BackupExpiryDateTime").number(seconds_of(backup.expires));
  out.end_object();
}

void write_backup_description(std::string_view region, const BackupRecord& backup, json::Writer& out) {
  out.begin_object().key("BackupDetails");
  write_backup_details(region, backup, out);
  write_source(region, backup, out);
  write_features(region, backup.table, out);
  out.end_object();
}

// --- recovery to a point in time
// --------------------------------------------------------------------------------------

model::Result<model::Stamp, std::string> Timeline::moment_for(model::Stamp asked) const {
  if (asked > latest) return model::Failure("Point-in-time recovery ended before the archive had reached " + time_text(asked));
  if (asked >= earliest) return asked;
  return model::Failure(
      "The table was written to while its items were read for recovery: the first moment that can be restored is " +
      time_text(earliest));
}

model::Stamp RecoveryRecord::kept_from(model::Stamp now) const {
  const uint64_t hours = uint64_t{days} * 24 + 1;
  return model::Stamp{now.micros - std::min(now.micros, hours * 3600 * kMicrosOfSecond)};
}

Timeline RecoveryRecord::timeline_at(model::Stamp time) const {
  const auto found = std::ranges::find_if(earlier, [&](const Timeline& one) { return time <= one.latest; });
  return found == earlier.end() ? current() : *found;
}

bool RecoveryRecord::approved(uint64_t token, model::Stamp time) const {
  if (token != 0 && !tokens.empty()) return std::ranges::find(tokens, token) != tokens.end();
  // An earlier version wrote the progress or this record, without tokens: the archive must not know more than group 0.
  return time <= latest && (token == 0 || latest != model::Stamp{});
}

void begin_timeline(RecoveryRecord& recovery, bool owned, model::Stamp now) {
  Timeline ended = recovery.current();
  ended.owned = owned;
  ended.retired = ended.retired || ended.latest == model::Stamp{};
  recovery.earlier.push_back(ended);
  if (recovery.earlier.size() > kTimelinesMax) recovery.earlier[recovery.earlier.size() - kTimelinesMax - 1].retired = true;
  recovery.branch = !owned ? model::Stamp{} : recovery.branch == model::Stamp{} ? ended.since : recovery.branch;
  recovery.since = std::max(now, model::Stamp{ended.since.micros + 1});
  recovery.earliest = recovery.latest = {};
  recovery.tokens.clear();
}

std::string encode_recovery(const RecoveryRecord& recovery) { return json::encode(recovery, recovery_fields); }

std::optional<RecoveryRecord> decode_recovery(std::string_view document) { return json::decode(document, recovery_fields); }

model::DocumentChange put_recovery(std::string_view uuid, const RecoveryRecord& recovery) {
  return {{model::DocumentKind::kRecovery, std::string(uuid)}, encode_recovery(recovery)};
}

std::optional<RecoveryRecord> find_recovery_record(const TableView& tables, const std::string& uuid) {
  const std::string* document = tables.document({model::DocumentKind::kRecovery, uuid});
  return document ? decode_recovery(*document) : std::nullopt;
}

std::optional<RecoveryRecord> find_recovery(const TableView& tables, const model::Table& table) {
  auto recovery = find_recovery_record(tables, table.uuid);
  return recovery && recovery->on() ? recovery : std::nullopt;
}

Result<void> check_no_restore_waits(const TableView& tables, const model::Table& table, const RecoveryRecord& recovery) {
  std::string target;
  tables.list_subset(TableSubset::kRestoring, "", [&](const model::Table& other) {
    const auto& restore = other.restore;
    if (restore && restore->backup.empty() && restore->uuid == table.uuid && recovery.awaits(restore->time)) target = other.name;
    return target.empty();
  });
  if (target.empty()) return {};
  return resource_in_use("Attempt to change a resource which is still in use: Table " + table.name +
                         " is being restored to table " + target + ", and the archive does not have its latest changes yet");
}

}  // namespace stator::api
