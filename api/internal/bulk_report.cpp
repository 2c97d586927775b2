// Steps of bulk puts in group 0.
#include "api/internal/bulk_report.h"

#include "api/internal/recovery_report.h"
#include "api/record_codec.h"

namespace stator::api {
namespace {

void bulk_step_fields(json::Fields& field, BulkStep& step) {
  field.object("Progress", step.progress, bulk_progress_fields);
  field("PageNumber", step.page_number);
  field("Page", step.page);
}

bool has_room_for_bulk_page(const TableView& tables) {
  size_t bytes = 0;
  tables.list_documents(model::DocumentKind::kBulkInput, "", [&](const std::string& name, const std::string& document) {
    bytes += model::document_bytes(name, document);
    return true;
  });
  return bytes < kTransferRecordsBytesMax;
}

}  // namespace

void end_bulk_put(const TableView& tables, BulkRecord& record, model::Stamp now, Effects& effects) {
  BulkProgress& progress = record.progress;
  // A client that was answered CANCELLING waits for CANCELLED, even if the last line was written by then.
  if (record.cancelling && progress.failure_code.empty()) {
    progress.failure_code = kBulkCancelledCode;
    progress.failure_message = kBulkCancelledMessage;
  }
  record.status = progress.failure_code.empty() ? TransferStatus::kCompleted : TransferStatus::kFailed;
  record.ended = now;
  progress.phase = BulkPhase::kEnded;
  progress.done = {};
  for (uint64_t page = 0; tables.document(bulk_page_id(record.id, page)) != nullptr; ++page)
    effects.documents.push_back({bulk_page_id(record.id, page), std::nullopt});
}

ArchiveNews bulk_step_news(const std::string& id, const BulkStep& step) {
  return {ArchiveStep::kBulkMoved, id, json::encode(step, bulk_step_fields)};
}

Evaluation evaluate_bulk_report(const TableView& tables, const ArchiveNews& news, model::Stamp now) {
  auto step = json::decode(news.source, bulk_step_fields);
  if (!step) return validation_error("The step of a bulk put cannot be read").error;
  auto record = find_bulk_record(tables, news.name);
  if (!record) return Answer(verdict_answer(ClaimVerdict::kStale));
  const bool repeated = step->progress.step == record->progress.step && step->progress.runner == record->progress.runner;
  if (repeated) return Answer(verdict_answer(ClaimVerdict::kDone));
  if (record->status != TransferStatus::kInProgress || step->progress.step != record->progress.step + 1)
    return Answer(verdict_answer(ClaimVerdict::kStale));
  Effects effects;
  effects.answer = verdict_answer(ClaimVerdict::kDone);
  if (!step->page.empty()) {
    const model::DocumentId page = bulk_page_id(record->id, step->page_number);
    if (tables.document(page) == nullptr && !has_room_for_bulk_page(tables)) return Answer(verdict_answer(ClaimVerdict::kFull));
    effects.documents.push_back({page, std::move(step->page)});
  }
  record->progress = std::move(step->progress);
  if (record->progress.phase == BulkPhase::kEnded) end_bulk_put(tables, *record, now, effects);
  effects.documents.push_back(put_bulk_record(*record));
  return effects;
}

}  // namespace stator::api
