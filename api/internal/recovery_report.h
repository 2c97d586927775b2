// The steps of ArchiveReport (archive_report.h) about who owns the archive, and about the timelines of a table with point-in-time
// recovery. Pure.
#pragma once

#include "api/internal/archive_report.h"
#include "api/operations/shared/archive_record.h"

namespace stator::api {

// The answer to a report that changes nothing.
Evaluation report_ignored();
StaticAnswer verdict_answer(ClaimVerdict verdict, const ArchiveRecord& archive = {});
// To which the changes of one that does are added.
Effects report_effects();

Evaluation evaluate_archive_claim(const TableView& tables, const ArchiveNews& news, model::Stamp now);
Evaluation evaluate_recovery_report(const TableView& tables, const ArchiveNews& news, model::Stamp now);

}  // namespace stator::api
