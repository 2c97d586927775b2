// The archive's record and the failures of restores, as JSON. Pure.
#include "api/operations/shared/archive_record.h"

#include <algorithm>

#include "api/json_fields.h"
#include "api/operations/shared/record_fields.h"
#include "model/utf8_prefix.h"

namespace stator::api {
namespace {

constexpr std::string_view kArchiveRecordName = "archive";
constexpr std::string_view kRestoreFailurePrefix = "restore/";
constexpr size_t kApprovedTokensMax = 16;
constexpr size_t kRestoreFailuresMax = 1000;
constexpr size_t kFailureReasonBytesMax = 2048;
constexpr uint64_t kRestoreFailureLife = kMicrosOfSecond * 86'400 * 7;

model::DocumentId restore_failure_id(const std::string& table) {
  return {model::DocumentKind::kBackup, std::string(kRestoreFailurePrefix) + table};
}

std::optional<std::string> read_restore_failure(std::string_view document, model::Stamp now) {
  json::Parser parser;
  const auto body = parser.parse(document);
  if (!body) return std::nullopt;
  const model::Stamp time = read_stamp(*body, "Time");
  if (time.micros + kRestoreFailureLife < now.micros) return std::nullopt;
  return "Its restore failed at " + time_text(time) + ": " + text_of(*body, "Reason");
}

}  // namespace

bool is_backup_id(std::string_view name) { return name != kArchiveRecordName && !name.starts_with(kRestoreFailurePrefix); }

model::DocumentId archive_record_id() { return {model::DocumentKind::kBackup, std::string(kArchiveRecordName)}; }

ArchiveRecord decode_archive_record(const std::string* document) {
  if (document == nullptr) return {};
  json::Parser parser;
  const auto body = parser.parse(*document);
  if (!body) return {};
  ArchiveRecord record{
      count_of(*body, "Owner"), json::truth_field(*body, "Copied").value_or(false), json::numbers_field(*body, "Tokens"), {}};
  for (const json::Value& place : json::objects_field(*body, "Places")) record.addresses.push_back(text_of(place, "Address"));
  record.claimed = read_stamp(*body, "Claimed");
  return record;
}

model::DocumentChange put_archive_record(const ArchiveRecord& record) {
  std::string text;
  json::Writer out(text);
  out.begin_object().key("Owner").integer(static_cast<int64_t>(record.owner)).key("Copied").boolean(record.copied);
  write_tokens(record.tokens, out);
  write_stamp("Claimed", record.claimed, out);
  out.key("Places").begin_array();
  for (const std::string& address : record.addresses) out.begin_object().key("Address").string(address).end_object();
  out.end_array().end_object();
  return {archive_record_id(), std::move(text)};
}

void remember_token(std::vector<uint64_t>& tokens, uint64_t stored, uint64_t token) {
  std::erase(tokens, stored);
  if (stored != 0) tokens.push_back(stored);
  tokens.push_back(token);
  while (tokens.size() > kApprovedTokensMax) tokens.erase(tokens.begin());
}

void write_tokens(const std::vector<uint64_t>& tokens, json::Writer& out) {
  out.key("Tokens").begin_array();
  for (const uint64_t token : tokens) out.integer(static_cast<int64_t>(token));
  out.end_array();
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
  std::string text;
  json::Writer out(text);
  out.begin_object().key("Reason").string(model::utf8_prefix(reason, kFailureReasonBytesMax));
  write_stamp("Time", now, out);
  out.end_object();
  effects.documents.push_back({id, std::move(text)});
}

void forget_restore_failure(const TableView& tables, const std::string& table, Effects& effects) {
  model::DocumentId id = restore_failure_id(table);
  if (tables.document(id) != nullptr) effects.documents.push_back({std::move(id), std::nullopt});
}

std::optional<std::string> find_restore_failure(const TableView& tables, const std::string& table, model::Stamp now) {
  const std::string* document = tables.document(restore_failure_id(table));
  return document != nullptr ? read_restore_failure(*document, now) : std::nullopt;
}

}  // namespace stator::api
