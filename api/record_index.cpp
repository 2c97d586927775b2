// Decides which indexes have a record, and answers the indexed reads of views that keep no index.
#include "api/record_index.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/bulk_record.h"
#include "api/operations/shared/export_record.h"
#include "api/operations/shared/import_record.h"
#include "api/operations/shared/past_streams.h"
#include "api/regions/restore_grant.h"
#include "api/view.h"

namespace stator::api {
namespace {

struct EntryList {
  void add(DocumentIndex index, std::string value = {}, model::Stamp order = {}) {
    entries.push_back({{id.kind, index, std::move(value)}, order.micros, id.name});
  }
  const model::DocumentId& id;
  std::vector<DocumentEntry> entries = {};
};

void index_backup(const std::string& document, EntryList& list) {
  using Status = BackupRecord::Status;
  if (decode_restore_grant(list.id.name, document)) return list.add(DocumentIndex::kOpen);
  if (!is_backup_id(list.id.name)) return;
  const auto backup = decode_backup(list.id.name, document);
  if (!backup) return list.add(DocumentIndex::kOpen);
  if (backup->system()) list.add(DocumentIndex::kAutomatic);
  if (backup->status == Status::kDeleted) {
    if (!backup->foreign) list.add(DocumentIndex::kOpen);
    return;
  }
  if (backup->status == Status::kCreating) {
    list.add(DocumentIndex::kOpen);
    list.add(DocumentIndex::kCreating, backup->table.uuid);
  } else if (backup->system()) {
    list.add(DocumentIndex::kExpiring, {}, backup->expires);
  }
  for (const char* type : {"ALL", backup->system() ? "SYSTEM" : "USER"}) {
    list.add(DocumentIndex::kListed, backup_listing(type, {}).value);
    if (!backup->table.name.empty()) list.add(DocumentIndex::kListed, backup_listing(type, backup->table.name).value);
  }
}

template <class Record>
void index_transfer(const std::optional<Record>& record, std::string Record::* listed_by, EntryList& list) {
  if (!record || record->status == TransferStatus::kInProgress) list.add(DocumentIndex::kOpen);
  if (!record) return;
  if (record->status != TransferStatus::kInProgress) list.add(DocumentIndex::kEnded, {}, record->ended);
  if (!record->token.empty()) list.add(DocumentIndex::kToken, record->token);
  list.add(DocumentIndex::kListed);
  if (listed_by != nullptr && !((*record).*listed_by).empty()) list.add(DocumentIndex::kListed, (*record).*listed_by);
}

}  // namespace

bool is_in_subset(const model::Table& table, TableSubset subset) {
  switch (subset) {
    case TableSubset::kVisible:
      return !table.hidden() && !table.restore;
    case TableSubset::kRestoring:
      return table.restore.has_value();
    case TableSubset::kDeleted:
      break;
  }
  return table.deleted != model::Stamp{};
}

std::vector<DocumentEntry> index_entries(const model::DocumentId& id, const std::string& document) {
  using Kind = model::DocumentKind;
  EntryList list{id};
  if (id.kind == Kind::kBackup) index_backup(document, list);
  // The records of deleted tables stay for weeks.
  if (id.kind == Kind::kRecovery && decode_recovery(document).value_or(RecoveryRecord{}).on()) list.add(DocumentIndex::kOpen);
  if (id.kind == Kind::kExport) index_transfer(decode_export(id.name, document), &ExportRecord::uuid, list);
  if (id.kind == Kind::kImport) index_transfer(decode_import(id.name, document), &ImportRecord::table, list);
  if (id.kind == Kind::kBulkPut) index_transfer<BulkRecord>(decode_bulk_record(id.name, document), nullptr, list);
  if (id.kind == Kind::kPastStreams) {
    const std::vector<PastStream> streams = decode_past_streams(document);
    list.add(DocumentIndex::kEnded, {}, streams.empty() ? model::Stamp{} : streams.back().stream.ended);
  }
  return std::move(list.entries);
}

DocumentKey backup_listing(std::string_view type, std::string_view table) {
  return {model::DocumentKind::kBackup, DocumentIndex::kListed, std::string(type).append("/").append(table)};
}

void TableView::list_subset(TableSubset subset, std::string_view after, const TableVisitor& visit) const {
  list(after, [&](const model::Table& table) { return !is_in_subset(table, subset) || visit(table); });
}

void TableView::list_indexed(const DocumentKey& key, std::string_view after, const DocumentVisitor& visit) const {
  std::vector<std::pair<DocumentEntry, const std::string*>> found;
  list_documents(key.kind, after, [&](const std::string& name, const std::string& value) {
    for (DocumentEntry& entry : index_entries({key.kind, name}, value)) {
      if (entry.key == key) found.emplace_back(std::move(entry), &value);
    }
    return true;
  });
  std::ranges::sort(found);
  for (const auto& [entry, value] : found) {
    if (!visit(entry.name, *value)) return;
  }
}

DocumentTotals TableView::totals(const DocumentKey& key) const {
  DocumentTotals sum;
  list_indexed(key, {}, [&](const std::string& name, const std::string& value) {
    sum = {sum.count + 1, sum.bytes + model::document_bytes(name, value)};
    return true;
  });
  return sum;
}

}  // namespace stator::api
