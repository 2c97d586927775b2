// The ArchiveReport by which a bulk put takes its next step. Group 0 accepts one report for each step, so of two runners only one
// goes on. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "api/internal/archive_report.h"
#include "api/operations/shared/bulk_record.h"

namespace stator::api {

struct BulkStep {
  BulkProgress progress;
  uint64_t page_number = 0;
  std::string page = {};  // encode_bulk_page() of a new or changed page; empty: none
};
ArchiveNews bulk_step_news(const std::string& id, const BulkStep& step);

// The verdict is kDone; kStale if another runner has taken the step; or kFull if there is no room for a new page.
Evaluation evaluate_bulk_report(const TableView& tables, const ArchiveNews& news, model::Stamp now);

// Gives the record its final status, and deletes its list of objects. The caller stores the record.
void end_bulk_put(const TableView& tables, BulkRecord& record, model::Stamp now, Effects& effects);

}  // namespace stator::api
