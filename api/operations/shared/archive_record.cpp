// The archive's record and the failures of restores, as JSON. Pure.
#include "api/operations/shared/archive_record.h"

#include <algorithm>

#include "api/operations/shared/record_fields.h"
#include "api/record_codec.h"
#include "model/utf8_prefix.h"

namespace stator::api {
namespace {

constexpr std::string_view kArchiveRecordName = "archive";
constexpr std::string_view kRestoreFailurePrefix = "restore/";
constexpr size_t kApprovedTokensMax = 16;
constexpr size_t kRestoreFailuresMax = 1000;
constexpr size_t kFailureReasonBytesMax = 2048;
constexpr uint64_t kRestoreFailureLife = kMicrosOfSecond * 86'400 * 7;

void archive_fields(json::Fields& field, ArchiveRecord& record) {
  field("Owner", record.owner);
  field("Copied", record.copied);
  field("Tokens", record.tokens);
  field("Claimed", record.claimed, json::kOmitEmpty);
  field("Flush", record.flush, json::kOmitEmpty);
  field.objects("Places", record.addresses, [](json::Fields& place, std::string& address) { place("Address", address); });
}

struct RestoreFailure {
  std::string reason;
  model::Stamp time;
};

void restore_failure_fields(json::Fields& field, RestoreFailure& failure) {
  field("Reason", failure.reason);
  field("Time", failure.time, json::kOmitEmpty);
}

model::DocumentId restore_failure_id(const std::string& table) {
  return {model::DocumentKind::kBackup, std::string(kRestoreFailurePrefix) + table};
}

std::optional<std::string> read_restore_failure(std::string_view document, model::Stamp now) {
  const auto failure = json::decode(document, restore_failure_fields);
  if (!failure || failure->time.micros + kRestoreFailureLife < now.micros) return std::nullopt;
  return "Its restore failed at " + time_text(failure->time) + ": " + failure->reason;
}

// The reasons of other jobs are kept among the failures of restores, under names that no table can have. So they have the same
// bounds, and earlier releases skip them.
std::string stored_job_reason(const TableView& tables, const std::string& name) {
  return json::decode(tables.document(restore_failure_id(name)), restore_failure_fields).value_or(RestoreFailure{}).reason;
}

std::string load_checkpoint_name(model::TableId table) { return "~load/" + std::to_string(table.value); }

}  // namespace

bool is_backup_id(std::string_view name) { return name != kArchiveRecordName && !name.starts_with(kRestoreFailurePrefix); }

model::DocumentId archive_record_id() { return {model::DocumentKind::kBackup, std::string(kArchiveRecordName)}; }

ArchiveRecord decode_archive_record(const std::string* document) {
  return json::decode(document, archive_fields).value_or(ArchiveRecord{});
}

model::DocumentChange put_archive_record(const ArchiveRecord& record) {
  return {archive_record_id(), json::encode(record, archive_fields)};
}

void remember_token(std::vector<uint64_t>& tokens, uint64_t stored, uint64_t token) {
  std::erase(tokens, stored);
  if (stored != 0) tokens.push_back(stored);
  tokens.push_back(token);
  while (tokens.size() > kApprovedTokensMax) tokens.erase(tokens.begin());
}

void note_restore_failure(const TableView& tables, const std::string& table, std::string_view reason, model::Stamp now,
                          Effects& effects) {
  const model::DocumentId id = restore_failure_id(table);
  size_t kept = 1;
  tables.list_documents(id.kind, kRestoreFailurePrefix, [&](const std::string& name, const std::string& document) {
    if (!name.starts_with(kRestoreFailurePrefix)) return false;
    if (name != id.name && (!read_restore_failure(document, now) || ++kept > kRestoreFailuresMax))
      effects.documents.push_back({{id.kind, name}, std::nullopt});
    return true;
  });
  const RestoreFailure failure{std::string(model::utf8_prefix(reason, kFailureReasonBytesMax)), now};
  effects.documents.push_back({id, json::encode(failure, restore_failure_fields)});
}

void forget_restore_failure(const TableView& tables, const std::string& table, Effects& effects) {
  model::DocumentId id = restore_failure_id(table);
  if (tables.document(id) != nullptr) effects.documents.push_back({std::move(id), std::nullopt});
}

std::optional<std::string> find_restore_failure(const TableView& tables, const std::string& table, model::Stamp now) {
  const std::string* document = tables.document(restore_failure_id(table));
  return document != nullptr ? read_restore_failure(*document, now) : std::nullopt;
}

void note_backup_failure(const TableView& tables, const std::string& id, std::string_view reason, model::Stamp now,
                         Effects& effects) {
  note_restore_failure(tables, "~backup/" + id, reason, now, effects);
}

std::string find_backup_failure(const TableView& tables, const std::string& id) {
  return stored_job_reason(tables, "~backup/" + id);
}

void note_wait_reason(const TableView& tables, const std::string& job, std::string_view reason, model::Stamp now,
                      Effects& effects) {
  if (reason.empty()) return forget_restore_failure(tables, "~wait/" + job, effects);
  note_restore_failure(tables, "~wait/" + job, reason, now, effects);
}

std::string find_wait_reason(const TableView& tables, const std::string& job) {
  return stored_job_reason(tables, "~wait/" + job);
}

void note_load_checkpoint(const TableView& tables, model::TableId table, std::string_view checkpoint, model::Stamp now,
                          Effects& effects) {
  note_restore_failure(tables, load_checkpoint_name(table), checkpoint, now, effects);
}

void forget_load_checkpoint(const TableView& tables, model::TableId table, Effects& effects) {
  forget_restore_failure(tables, load_checkpoint_name(table), effects);
}

std::string find_load_checkpoint(const TableView& tables, model::TableId table) {
  return stored_job_reason(tables, load_checkpoint_name(table));
}

std::string with_wait_reason(const TableView& tables, const std::string& job, std::string response) {
  const std::string reason = find_wait_reason(tables, job);
  if (reason.empty()) return response;
  std::string message;
  json::Writer(message).string("Waiting: " + reason);
  response.insert(response.size() - 2, R"(,"FailureMessage":)" + message);
  return response;
}

}  // namespace stator::api
